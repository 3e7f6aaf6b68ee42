# Runs a Podman container on the master only. Quadlet turns the container into a systemd unit.
# On every machine, create /etc/containers/systemd/bot.container with these lines and no [Install] section:
#   [Container]
#   Image=docker.io/library/nginx:1.27
#   [Service]
#   Restart=no
cluster:
  name: bot
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: bot-1}
    - {uri: 'ws://10.0.0.2:3001', id: bot-2}
    - {uri: 'ws://10.0.0.3:3001', id: bot-3}
state_dir: /var/lib/clustd
drivers:
  - name: bot
    type: systemd
    unit: bot
