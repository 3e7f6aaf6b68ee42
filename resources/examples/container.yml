# Runs a Docker Compose project on the master only, behind a virtual IP. Copy /srv/web to every machine, and run
# 'docker compose up --no-start' in that directory. clustd does not replicate the volumes: see docs/drivers/container.md.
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
    type: vip                              # comes first, so that containers can bind ports to the virtual IP
    address: 10.0.0.100/24
    interface: eth0
  - name: web
    type: container
    compose: /srv/web
