# The master runs a virtual IP, a web server that your own commands control, and a worker as clustd's child
# process. The drivers start in this order and stop in reverse order.
# systemctl only illustrates start and stop here. For a systemd unit, prefer 'type: systemd' (see systemd.yml).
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
    type: vip                              # needs resources/systemd/vip.conf under systemd; the Debian package includes it
    address: 10.0.0.100/24
    interface: eth0
  - name: web
    type: exec
    start: [systemctl, start, nginx]       # a list is run directly, without a shell
    # This driver cannot kill the unit's processes, so the command must kill them when the machine is fenced.
    stop: '[ "$CLUSTD_ACTION" != fence ] || systemctl kill -s KILL nginx; systemctl stop nginx'
    check: http://127.0.0.1/
    timeouts: {start: 30s, stop: 30s, check: 5s}
    check_interval: 5s
    retries: 2                             # two failed checks in a row are tolerated
    on_failure: handover
  - name: worker
    type: exec
    run: [/usr/local/bin/worker, --queue, mail]
    env: {WORKER_THREADS: 4}
    on_failure: ignore
log: {level: info}
