# nginx behind a virtual IP, with a health check, notifications and a reset as the last resort.
# Use the same file on every machine, as /etc/clustd/config.yml with mode 0600.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  failover_within: 2s                # Use 5s on virtual machines.
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
state_dir: /var/lib/clustd
last_resort: reset                   # Reset the machine if the service survives SIGKILL.

drivers:
  - name: web
    type: systemd
    unit: nginx
    run_on: all                      # nginx runs on every machine. Only the virtual IP moves.
    check: http://127.0.0.1/         # Detects an nginx that runs but does not answer.
  - name: address
    type: vip
    address: 10.0.0.100/24
    interface: eth0

notify:
  mail: ops@example.com              # Requires a working sendmail on every machine.
http:
  bind: 127.0.0.1:3080               # Status and metrics for a local monitoring agent.
