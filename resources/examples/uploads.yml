# An application that keeps uploaded files on GlusterFS. Only the master mounts the volume. See UPLOADS.md.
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
  - name: files                 # without 'suspend', so that a fence kills the FUSE client
    type: systemd
    unit: files
    check: grep -q ' /srv/files ' /proc/mounts
  - name: app
    type: systemd
    unit: app                   # your application
    wait_for: {mount: /srv/files}
  - name: copies
    type: check
    check: /usr/local/sbin/check-copies
    redundancy: true
    on_failure: ignore          # any machine can serve from the other bricks
    on_witness: true
