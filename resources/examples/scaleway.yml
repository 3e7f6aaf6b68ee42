# Attaches a flexible IP of Scaleway Instances to the master. If your image does not configure an attached address
# by itself, add a vip driver as in hetzner-cloud.yml.
# Tested against a mock of the API, not against Scaleway. See docs/PROVIDERS.md.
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
    url: https://api.scaleway.com/instance/v1/zones/fr-par-1/ips/11111111-2222-3333-4444-555555555555   # zone and id of the IP
    method: PATCH
    headers: {X-Auth-Token: '{secret}'}
    secret_file: /etc/clustd/provider.token   # the secret key of an API key; mode 0600
    body: '{"server": "{target}"}'
    target:                                # Instance ids
      web-1: aaaaaaaa-0000-0000-0000-000000000001
      web-2: aaaaaaaa-0000-0000-0000-000000000002
      web-3: aaaaaaaa-0000-0000-0000-000000000003
    read_back:
      field: ip.server.id
    retry_on: 409
    move_timeout: 30s
    look_every: 30s                        # three machines send 280 requests an hour
