# Moves a reserved IP of DigitalOcean to the master. Its traffic arrives at the Droplet's anchor address, so there
# is no vip driver: let the service listen on all addresses.
# Tested against a mock of the API, not against DigitalOcean. See docs/PROVIDERS.md.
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
  - name: provider
    type: webhook
    url: https://api.digitalocean.com/v2/reserved_ips/203.0.113.10/actions
    headers: {Authorization: 'Bearer {secret}'}
    secret_file: /etc/clustd/provider.token   # an API token that may read and write; mode 0600
    body: '{"type": "assign", "droplet_id": {target}}'
    target: {web-1: 1001, web-2: 1002, web-3: 1003}   # Droplet ids
    read_back:
      url: https://api.digitalocean.com/v2/reserved_ips/203.0.113.10
      field: reserved_ip.droplet.id
    retry_on: 422                          # the Droplet has a pending event
    move_timeout: 30s
    look_every: 30s                        # three machines use 280 of the token's 5,000 requests an hour
