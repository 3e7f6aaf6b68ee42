# An existing etcd with three members elects the master among any number of machines. See docs/ETCD.md.
# Every machine has the same file and uses its host name as its id.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  election: etcd
  etcd:
    endpoints: ['https://10.0.0.1:2379', 'https://10.0.0.2:2379', 'https://10.0.0.3:2379']
    # ca_file: /etc/clustd/etcd-ca.pem       # if etcd's certificates come from your own CA
    # cert_file: /etc/clustd/etcd-client.pem # if etcd requires a client certificate
    # key_file: /etc/clustd/etcd-client.key
    # user: clustd                           # if etcd requires a login
    # password_file: /etc/clustd/etcd-password
state_dir: /var/lib/clustd
drivers:
  - name: web
    type: exec
    run: [/usr/local/bin/my-service]
