# A systemd unit that runs on the master only. First, on every machine: systemctl disable --now nginx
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
    unit: nginx                            # nginx.service
    check: http://127.0.0.1/                # not needed to notice that it has stopped
  - name: reports
    type: systemd
    unit: reports.timer                    # its service then runs on the master only, too
    on_failure: ignore
