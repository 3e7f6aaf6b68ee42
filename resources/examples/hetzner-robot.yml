# Routes a failover IP of Hetzner's dedicated servers (Robot) to the master. A move takes 40 to 60 s.
# Tested against a mock of the API, not against Hetzner. See docs/PROVIDERS.md.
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
    run: /usr/local/bin/my-service --port 8080
  - name: address                          # The provider routes the address, but the machine must also have it.
    type: vip
    address: 203.0.113.10/32
    interface: eth0
  - name: provider
    type: webhook
    url: https://robot-ws.your-server.de/failover/203.0.113.10
    headers: {Authorization: 'Basic {secret}', Content-Type: application/x-www-form-urlencoded}
    secret_file: /etc/clustd/provider.token   # the output of: printf %s 'USER:PASSWORD' | base64 -w0
    body: 'active_server_ip={target}'
    target: {web-1: 198.51.100.1, web-2: 198.51.100.2, web-3: 198.51.100.3}   # the servers' main addresses
    read_back:
      field: failover.active_server_ip
    retry_on: [403, 409]                   # 403 is the rate limit; 409 means locked or already routed
    move_timeout: 90s
    look_every: 15m                        # three machines send 10 requests an hour
