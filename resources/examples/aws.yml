# Associates an Elastic IP of AWS with the master, through the AWS command line. AWS translates the address, so there
# is no vip driver. On each machine, write its instance id into /etc/clustd/instance-id.
# Tested against a mock of the command line, not against AWS. See docs/PROVIDERS.md.
cluster:
  name: web
  secret: 'replace-this-text-by-the-output-of-clustd-keygen'
  machines:
    - {uri: 'ws://10.0.0.1:3001', id: web-1}
    - {uri: 'ws://10.0.0.2:3001', id: web-2}
    - {uri: 'ws://10.0.0.3:3001', id: web-3}
state_dir: /var/lib/clustd
drivers:
  - name: web
    type: exec
    run: /usr/local/bin/my-service --port 8080
  - name: provider
    type: exec
    env: {AWS_DEFAULT_REGION: eu-central-1, ALLOCATION: eipalloc-64d5890a}
    start: 'aws ec2 associate-address --allocation-id "$ALLOCATION" --instance-id "$(cat /etc/clustd/instance-id)" --allow-reassociation'
    stop: 'true'                           # the next master takes over the address
    check: 'aws ec2 describe-addresses --allocation-ids "$ALLOCATION" --query "Addresses[0].InstanceId" --output text | grep -qxFf /etc/clustd/instance-id'
    preflight: 'aws ec2 describe-addresses --allocation-ids "$ALLOCATION" --query "Addresses[0].InstanceId" --output text'
    check_interval: 15s                    # 240 requests an hour
    timeouts: {check: 20s}
    retries: 0                             # a failed check runs start again, which repairs the association
    on_failure: ignore                     # an API that is down raises an alarm and does not move the service
