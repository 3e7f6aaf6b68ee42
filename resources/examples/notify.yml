# Sends a mail and a chat message when the master changes, when the cluster cannot tolerate another failure,
# or when an alarm stays raised.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
state_dir: /var/lib/clustd
drivers:
  - name: web
    type: exec
    run: [/usr/local/bin/my-service]
notify:
  mail: ops@example.com
  webhook:
    url: '{secret}'                        # the whole URL is the secret
    secret_file: /etc/clustd/chat.url      # mode 0600, one line
    body: '{"text": "{subject}"}'
log: {level: info}
