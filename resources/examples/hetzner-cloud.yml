# Moves a Floating IP of Hetzner Cloud to the master.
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
    url: https://api.hetzner.cloud/v1/floating_ips/4711/actions/assign   # 4711 is the id of the Floating IP
    headers: {Authorization: 'Bearer {secret}'}
    secret_file: /etc/clustd/provider.token   # an API token that may read and write; mode 0600
    body: '{"server": {target}}'
    target: {web-1: 1001, web-2: 1002, web-3: 1003}   # server ids
    read_back:
      url: https://api.hetzner.cloud/v1/floating_ips/4711
      field: floating_ip.server
    retry_on: [409, 423]                   # another action is running
    move_timeout: 30s
    look_every: 30s                        # three machines use 280 of the project's 3,600 requests an hour
