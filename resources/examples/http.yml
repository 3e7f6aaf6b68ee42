# A web server behind a load balancer, which asks clustd on which machine it is active: see docs/HTTP.md for HAProxy and others.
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
    check: http://127.0.0.1:8080/
http:
  bind: 127.0.0.1:3080                     # 0.0.0.0:3080 if the load balancer is another machine; then also set a token:
  # token_file: /etc/clustd/http.token     # created with 'clustd keygen >/etc/clustd/http.token'; for /cluster, /events and /metrics
  agent: 127.0.0.1:3081                    # HAProxy's agent-check
