# Runs Pacemaker's resource agents without Pacemaker: a disk, a web server that uses it, and a virtual IP.
# Under systemd, agents need the drop-in ocf.conf; see docs/drivers/ocf.md.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  failover_within: 10s                   # agents need time to stop; see docs/drivers/ocf.md
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
last_resort: reset                       # two machines that mount the disk at once corrupt it
state_dir: /var/lib/clustd
drivers:
  - name: disk
    type: ocf
    agent: ocf:heartbeat:Filesystem
    parameters: {device: /dev/disk/by-label/web, directory: /srv/web, fstype: ext4}
  - name: web
    type: ocf
    agent: ocf:heartbeat:nginx
    parameters: {configfile: /etc/nginx/nginx.conf}
  - name: address
    type: ocf
    agent: ocf:heartbeat:IPaddr2
    parameters: {ip: 10.0.0.100, cidr_netmask: 24, nic: eth0}
log: {level: info}
