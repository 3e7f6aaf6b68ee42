# One copy of a Docker Compose project, behind a floating address. On every machine: copy /srv/web there, then 'docker compose up --no-start'.
# Its data do not move with it, see docs/drivers/container.md.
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
    type: vip                              # first: no port can be bound to an address that is not there
    address: 10.0.0.100/24
    interface: eth0
  - name: web
    type: container
    compose: /srv/web
