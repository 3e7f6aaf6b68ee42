# A virtual IP in front of a MariaDB Galera cluster. systemd runs MariaDB, and clustd only checks it. See MARIADB.md.
cluster:
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: cm-1}
    - {uri: 'ws://10.0.0.2:3001', id: cm-2}
    - {uri: 'ws://10.0.0.3:3001', id: cm-3}
state_dir: /var/lib/clustd
drivers:
  - name: address
    type: vip
    interface: eth0
    address: 10.0.0.100/24
  - name: galera                # this server can answer queries
    type: check
    user: nobody
    check: mariadb -u nobody -Nse "SHOW STATUS LIKE 'wsrep_local_state_comment'" | awk '{print} END {exit $2 !~ /Synced|Donor/}'
    check_interval: 500ms
    timeouts: {check: 2s}
    redundancy: true
  - name: galera-size           # all three members, including an arbitrator, form one cluster
    type: check
    user: nobody
    check: mariadb -u nobody -Nse "SHOW STATUS LIKE 'wsrep_cluster_size'" | awk '{print} END {if (!NR) print "if no server runs, see Bootstrap in MARIADB.md"; exit $2 < 3}'
    redundancy: true
    on_failure: ignore
