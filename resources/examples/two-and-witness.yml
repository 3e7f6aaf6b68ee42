# Two machines that can run the service, and a small witness that only votes. Without the witness, the cluster
# would lose quorum if either machine failed. The witness has the same file, but runs no drivers.
cluster:
  name: files
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: files-1}
    - {uri: 'ws://10.0.0.2:3001', id: files-2}
    - {uri: 'ws://10.0.0.9:3001', id: judge, role: witness}
  prefer: [files-1]     # elections prefer this machine
  failback: 5m          # switch back to it after it has been healthy for five minutes
state_dir: /var/lib/clustd
