# A DNS name at Cloudflare that points to the master.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://203.0.113.11:3001', id: web-1}
    - {uri: 'ws://203.0.113.12:3001', id: web-2}
    - {uri: 'ws://203.0.113.13:3001', id: web-3}
state_dir: /var/lib/clustd
drivers:
  - name: web
    type: exec
    run: [/usr/local/bin/web]
  - name: name
    type: dns
    provider: cloudflare
    token_file: /etc/clustd/cloudflare.token  # mode 0600; permission 'Zone: DNS: Edit' for example.com
    record: www.example.com
    target:                                   # the addresses of each machine, by machine id
      web-1: [203.0.113.11, '2001:db8::11']
      web-2: [203.0.113.12, '2001:db8::12']
      web-3: [203.0.113.13, '2001:db8::13']
    ttl: 60s
log: {level: info}
