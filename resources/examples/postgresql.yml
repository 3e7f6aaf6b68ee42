# A PostgreSQL database on three machines: the primary is on the master, the others follow it.
# The same file everywhere; see docs/drivers/postgresql.md.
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
    synchronous: true                    # a commit waits for one replica: none that was confirmed is lost
  - name: address                        # clients connect to it
    type: vip
    address: 10.0.0.100/24
    interface: eth0
