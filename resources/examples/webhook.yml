# Calls two web servers when the master changes: a cloud API that moves an IP address, and a chat service.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
state_dir: /var/lib/clustd
drivers:
  - name: address
    type: webhook
    url: https://api.example.com/v1/addresses/203.0.113.10
    method: PUT
    headers: {Authorization: 'Bearer {secret}'}
    secret_file: /etc/clustd/cloud.token   # mode 0600, one line
    body: '{"server": {target}}'
    target: {web-1: 1001, web-2: 1002, web-3: 1003}   # the provider's server ids
    read_back: {field: server}             # a GET of the same URL shows which server has the address
  - name: chat
    type: webhook
    url: '{secret}'                        # the whole URL is the secret
    secret_file: /etc/clustd/chat.url
    body: '{"text": "{node} of {cluster}: {action} in term {term}, because {reason}"}'
    timeouts: {start: 5s, stop: 5s}
log: {level: info}
