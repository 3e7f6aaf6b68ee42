# A PostgreSQL database on three machines. The master runs the primary, and the other machines run replicas.
# Every machine has the same file. See docs/drivers/postgresql.md.
cluster:
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: cm-1}
    - {uri: 'ws://10.0.0.2:3001', id: cm-2}
    - {uri: 'ws://10.0.0.3:3001', id: cm-3}
state_dir: /var/lib/clustd

drivers:
  - name: db
    type: postgresql
    cluster: 15/main                     # as pg_lsclusters shows it
    synchronous: true                    # each commit waits for one replica, so a failover loses no committed transaction
    connection: sslmode=require channel_binding=require  # encrypts and authenticates replication
  - name: address                        # the virtual IP that clients connect to
    type: vip
    address: 10.0.0.100/24
