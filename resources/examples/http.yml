# A web server behind a load balancer, which asks clustd where the service is running.
# See docs/HTTP.md for HAProxy and others.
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
  bind: 127.0.0.1:3080                     # for a load balancer on another machine, use 0.0.0.0:3080 and set a token
  # token_file: /etc/clustd/http.token     # create it with 'clustd keygen >/etc/clustd/http.token'; protects /cluster, /events and /metrics
  agent: 127.0.0.1:3081                    # HAProxy's agent-check
