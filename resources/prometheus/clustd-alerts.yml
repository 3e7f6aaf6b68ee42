# Alert rules for clustd: copy this file to /etc/prometheus and add it to rule_files. docs/HTTP.md lists the metrics.
groups:
  - name: clustd
    rules:
      # These rules are evaluated in order, so keep them in one group.
      # Maps each target to its cluster, and remembers that while the target is stalled or silent. The value is the size of the cluster.
      # A machine without a cluster_id is grouped by name. The last line bridges a downtime of Prometheus.
      - record: clustd:member_machines
        expr: |
          max by (job, instance, cluster, cluster_id) (
            clustd_cluster_info * on (job, instance, cluster) group_left clustd_machines
            or on (job, instance, cluster) (clustd:member_machines and on (job, instance, cluster) clustd_up)
            or on (job, instance, cluster) 0 * clustd_up
            or on (job, instance) (clustd:member_machines and on (job, instance) up == 0)
            or on (job, instance) (topk by (job, instance) (1, last_over_time(clustd:member_machines[1d])) and on (job, instance) up == 0))
      - record: clustd:member
        expr: clustd:member_machines >= bool 0
      # The machine whose diagnosis counts: the active master, or else one that has a quorum. The value is 0 if there is neither.
      - record: clustd:reporter
        expr: |
          topk by (cluster, cluster_id) (1,
            (2 * clustd_active + on (job, instance, cluster) (clustd_quorum_margin >= bool 0))
            * on (job, instance, cluster) group_left (cluster_id) clustd:member)
      - record: clustd:verdict
        expr: group by (cluster, cluster_id, verdict) (clustd_verdict * on (job, instance, cluster) group_left (cluster_id) clustd:reporter)
      - record: clustd:first_problem
        expr: group by (cluster, cluster_id, code) ((clustd_problem_rank == 1) * on (job, instance, cluster) group_left (cluster_id) clustd:reporter)
      # A machine that waits to join has no cluster_id. These are the names whose clusters have room for all such targets.
      - record: clustd:joining
        expr: |
          sum by (cluster) (max by (cluster, cluster_id) (clustd:member_machines) - count by (cluster, cluster_id) (clustd:member) > 0)
          >= count by (cluster) (clustd:member{cluster_id=""})
      - record: clustd:down
        expr: |
          group by (cluster, cluster_id) (clustd:member unless (clustd:member{cluster_id=""} and on (cluster) clustd:joining))
          unless on (cluster, cluster_id) clustd:verdict{verdict=~"OK|DEGRADED|PAUSED"}
      # Planned work, as the reporter sees it. It ends when the work is overdue. Any other failure ends clustd:only_planned_work.
      - record: clustd:planned_work
        expr: group by (cluster, cluster_id, machine) (clustd_planned_work * on (job, instance, cluster) group_left (cluster_id) clustd:reporter)
      - record: clustd:only_planned_work
        expr: group by (cluster, cluster_id) ((clustd_only_planned_work == 1) * on (job, instance, cluster) group_left (cluster_id) clustd:reporter)
      # Maps each target to its machine, and remembers that while the target is stalled or silent.
      - record: clustd:machine
        expr: |
          group by (job, instance, cluster, cluster_id, machine) (
            clustd_machine_info * on (job, instance, cluster) group_left (cluster_id) clustd:member
            or on (job, instance) (clustd:machine and on (job, instance) (up == 0 or clustd_up == 0)))

      # The verdict is not a label, because each change of it would restart the delay. The second line covers a job that has never answered.
      - alert: ClustdNoMaster
        expr: |
          clustd:down
          or (max by (job) (up{job="clustd"}) == 0 unless on (job) clustd:member)
        for: 1m
        labels: {severity: critical, group: main}
        annotations:
          summary: "The service is down in {{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }}{{ $labels.job }}"
          description: "There is no master, or clients cannot use it. 'clustd status' on any machine says why."
      - alert: ClustdTwoMasters
        expr: sum by (cluster, cluster_id, group) (clustd_active * on (job, instance, cluster) group_left (cluster_id) clustd:member) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} active masters in {{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }}"
          description: "Stop the service by hand on all machines but one, then look for restored state files and paused virtual machines."
      - alert: ClustdDown
        expr: |
          (up{job="clustd"} == 0 or clustd_up == 0)
          unless on (job, instance) (clustd:machine and on (cluster, cluster_id, machine) clustd:planned_work)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "clustd is not responding on {{ $labels.instance }}"
          description: "The daemon is stopped or stalled, or the machine is unreachable."
      - alert: ClustdNoRedundancy
        expr: |
          group by (cluster, cluster_id) (
            clustd:reporter and on (job, instance, cluster) clustd_verdict{verdict="DEGRADED"} and on (job, instance, cluster) clustd_can_lose == 0)
          unless on (cluster, cluster_id) clustd:only_planned_work
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }} cannot tolerate another failure"
          description: "Bring back the missing machines or copies of the data: 'clustd status' names them."
      - alert: ClustdDegraded
        expr: |
          group by (cluster, cluster_id) (clustd:verdict{verdict=~"DEGRADED|PAUSED"})
          unless on (cluster, cluster_id) ALERTS{alertname="ClustdNoRedundancy", alertstate="firing"}
          unless on (cluster, cluster_id) clustd:only_planned_work
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }} is degraded or paused"
          description: "'clustd status' shows the problem and what to do."
      - alert: ClustdAlarm
        expr: |
          max by (cluster, cluster_id, code) (clustd_alarms * on (job, instance, cluster) group_left (cluster_id) clustd:member
            and on (job, instance, cluster, code) clustd_problem_rank{severity="advice"}) > 0
        for: 1m
        labels: {severity: info}
        annotations:
          summary: "Alarm {{ $labels.code }} in {{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }}"
          description: "'clustd status' shows the alarm and what to do."
      # slot-not-ready is normal after a switchover. ClustdDegraded fires if it lasts.
      - alert: ClustdAlarm
        expr: |
          max by (cluster, cluster_id, code) (clustd_alarms{code!="slot-not-ready"} * on (job, instance, cluster) group_left (cluster_id) clustd:member
            unless on (job, instance, cluster, code) clustd_problem_rank{severity="advice"}) > 0
          unless on (cluster, cluster_id) clustd:only_planned_work
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Alarm {{ $labels.code }} in {{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }}"
          description: "'clustd status' shows the alarm and what to do."
      - alert: ClustdUpdateUnfinished
        expr: group by (cluster, cluster_id, machine) (clustd_update_unfinished * on (job, instance, cluster) group_left (cluster_id) clustd:reporter)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The update of {{ $labels.machine }} in {{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }} has stopped or is overdue"
          description: "No other host is updated meanwhile. 'clustd host update --follow' on that host says why."
      - alert: ClustdFailover
        expr: sum by (cluster, cluster_id, group) (increase(clustd_failovers_total{cause!="released"}[10m]) * on (job, instance, cluster) group_left (cluster_id) clustd:member) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }} has failed over to another machine"
          description: "'clustd explain' says why."
      - alert: ClustdFlapping
        expr: sum by (cluster, cluster_id, group) (increase(clustd_failovers_total[1h]) * on (job, instance, cluster) group_left (cluster_id) clustd:member) > 4
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }} keeps changing"
          description: "Likely causes: a service that fails on every machine, an unstable network, or a lack of CPU time."
      - alert: ClustdLinkDown
        expr: |
          clustd_link_up == 0 unless on (job, instance, cluster, peer) (
            clustd_link_up * on (job, instance, cluster) group_left (cluster_id) clustd:member
            and on (cluster, cluster_id, peer) label_replace(clustd:planned_work, "peer", "$1", "machine", "(.*)"))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no connection to {{ $labels.peer }}"
          description: "'clustd links' shows which direction is affected."
      - alert: ClustdStalls
        expr: increase(clustd_loop_stall_seconds_count[10m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "clustd keeps stalling on {{ $labels.instance }}"
          description: "The machine is short of CPU time or memory, or its hypervisor pauses it. A master may lose its lease."
      - alert: ClustdVersionsDiffer
        expr: count by (cluster, cluster_id) (count by (cluster, cluster_id, version) (clustd_build_info * on (job, instance, cluster) group_left (cluster_id) clustd:member)) > 1
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.cluster }}{{ with $labels.cluster_id }} ({{ . }}){{ end }} runs different versions of clustd"
          description: "Finish the upgrade."
