# nginx behind a virtual IP. nginx runs on every machine, so only the virtual IP has to move.
# Under systemd, clustd also needs vip.conf to add addresses. The Debian package includes that file.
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
    type: systemd
    unit: nginx
    run_on: all                            # to run nginx on the master only, remove this line and disable the unit
    check: http://127.0.0.1/
  - name: address
    type: vip
    address: 10.0.0.100/24
    interface: eth0
