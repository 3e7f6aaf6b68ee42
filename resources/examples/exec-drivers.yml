# Runs on the master only: an address, a web server controlled by your own commands, and a worker that
# clustd starts, watches and stops as its child. Drivers start in this order and stop in reverse.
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
    type: vip                              # under systemd, without the Debian package: see resources/systemd/vip.conf
    address: 10.0.0.100/24
    interface: eth0
  - name: web
    type: exec
    start: [systemctl, start, nginx]       # a list is run directly, without a shell
    # clustd cannot kill systemd's processes itself: if this machine is cut off, they must stop at once.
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
