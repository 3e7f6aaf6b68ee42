# Alert rules for clustd: copy this file to /etc/prometheus and add it to rule_files. docs/HTTP.md lists the metrics.
groups:
  - name: clustd
    rules:
      - alert: ClustdNoMaster
        expr: sum by (cluster, group) (clustd_active) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No active master in {{ $labels.cluster }}"
          description: "The service is down. 'clustd status' on any machine says why."
      - alert: ClustdTwoMasters
        expr: sum by (cluster, group) (clustd_active) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} active masters in {{ $labels.cluster }}"
          description: "Stop the service by hand on all machines but one, then look for restored state files and paused virtual machines."
      - alert: ClustdDown
        expr: up{job="clustd"} == 0 or clustd_up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "clustd is not responding on {{ $labels.instance }}"
          description: "The daemon is stopped or stalled, or the machine is unreachable."
      - alert: ClustdNoRedundancy
        expr: max by (cluster) (clustd_quorum_margin) <= 0 and max by (cluster) (clustd_voters_reachable) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} cannot tolerate another failure"
          description: "Bring back the missing machines or copies of the data: 'clustd status' names them."
      - alert: ClustdAlarm
        expr: max by (cluster, code) (clustd_alarms) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Alarm {{ $labels.code }} in {{ $labels.cluster }}"
          description: "'clustd status' shows the alarm and what to do."
      - alert: ClustdFailover
        expr: sum by (cluster, group) (increase(clustd_failovers_total{cause!="released"}[10m])) > 0
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.cluster }} has failed over to another machine"
          description: "'clustd explain' says why."
      - alert: ClustdFlapping
        expr: sum by (cluster, group) (increase(clustd_failovers_total[1h])) > 4
        labels: {severity: warning}
        annotations:
          summary: "The master of {{ $labels.cluster }} keeps changing"
          description: "Likely causes: a service that fails on every machine, an unstable network, or a lack of CPU time."
      - alert: ClustdLinkDown
        expr: clustd_link_up == 0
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
        expr: count by (cluster) (count by (cluster, version) (clustd_build_info)) > 1
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.cluster }} runs different versions of clustd"
          description: "Finish the upgrade."
