# Three equal machines, any one of which may fail. Every machine has the same file, and finds
# its own entry by its IP address or its host name.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
  failover_within: 2s
state_dir: /var/lib/clustd
