# PostgreSQL with synchronous replication behind a virtual IP, with notifications and a reset as the last resort.
# Use the same file on every machine, as /etc/clustd/config.yml with mode 0600.
cluster:
  name: db
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  failover_within: 2s                # Use 5s on virtual machines.
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: cm-1}
    - {uri: 'ws://10.0.0.2:3001', id: cm-2}
    - {uri: 'ws://10.0.0.3:3001', id: cm-3}
state_dir: /var/lib/clustd
last_resort: reset                   # Reset the machine if the database survives SIGKILL.

drivers:
  - name: db
    type: postgresql                 # This driver has a built-in health check.
    cluster: 15/main                 # The version and name that pg_lsclusters shows.
    synchronous: true                # Each commit waits for one of the two replicas.
    connection: sslmode=require channel_binding=require  # Encrypts and authenticates replication.
  - name: address
    type: vip                        # Clients connect to this address.
    address: 10.0.0.100/24
    interface: eth0

notify:
  mail: ops@example.com              # Requires a working sendmail on every machine.
http:
  bind: 127.0.0.1:3080               # Status and metrics for a local monitoring agent.
