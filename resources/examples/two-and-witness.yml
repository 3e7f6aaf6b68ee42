# Two machines that serve and a small third one that only votes. Without the witness, two voters
# tolerate no failure: a majority of two is two. The witness has the same file, and runs no driver.
cluster:
  name: files
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: files-1}
    - {uri: 'ws://10.0.0.2:3001', id: files-2}
    - {uri: 'ws://10.0.0.9:3001', id: judge, role: witness}
  prefer: [files-1]     # this machine is preferred at an election,
  failback: 5m          # and takes over again after five healthy minutes
state_dir: /var/lib/clustd
