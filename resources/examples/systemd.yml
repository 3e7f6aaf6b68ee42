# A systemd unit that runs on the master only. First run 'systemctl disable --now nginx' on every machine.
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
    check: http://127.0.0.1/               # detects an nginx that is running but does not answer
  - name: reports
    type: systemd
    unit: reports.timer                    # the timer's service also runs on the master only
    on_failure: ignore
