# A virtual IP. Only the master has it, so clients always find the service at 10.0.0.100.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
state_dir: /var/lib/clustd
drivers:
  - name: address
    type: vip                              # needs resources/systemd/vip.conf under systemd; the Debian package includes it
    address: [10.0.0.100/24, '2001:db8::100/64']    # a list, or a single address
    interface: eth0
