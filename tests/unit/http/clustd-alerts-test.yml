# promtool test rules: do the alerts fire when they should, and only then?
rule_files:
  - ../../../resources/prometheus/clustd-alerts.yml
evaluation_interval: 15s
tests:
  - name: a healthy cluster is quiet
    interval: 15s
    input_series:
      - series: clustd_active{cluster="web",group="main",instance="cm-1"}
        values: 1x80
      - series: clustd_active{cluster="web",group="main",instance="cm-2"}
        values: 0x80
      - series: clustd_up{cluster="web",instance="cm-1"}
        values: 1x80
      - series: clustd_quorum_margin{cluster="web",instance="cm-1"}
        values: 1x80
      - series: clustd_verdict{cluster="web",instance="cm-1",verdict="OK"}
        values: 1x80
      - series: clustd_failovers_total{cause="silent",cluster="web",group="main",instance="cm-1"}
        values: 0x80
      - series: clustd_link_up{cluster="web",instance="cm-1",peer="cm-2"}
        values: 1x80
    alert_rule_test:
      - {eval_time: 15m, alertname: ClustdNoMaster}
      - {eval_time: 15m, alertname: ClustdTwoMasters}
      - {eval_time: 15m, alertname: ClustdDown}
      - {eval_time: 15m, alertname: ClustdNoRedundancy}
      - {eval_time: 15m, alertname: ClustdAlarm}
      - {eval_time: 15m, alertname: ClustdFailover}
      - {eval_time: 15m, alertname: ClustdFlapping}
      - {eval_time: 15m, alertname: ClustdLinkDown}

  - name: a failover slot that is being copied raises no alert of its own
    interval: 15s
    input_series:
      - series: clustd_up{cluster="web",instance="cm-1"}
        values: 1x20
      - series: clustd_alarms{cluster="web",instance="cm-1",code="slot-not-ready"}
        values: 1x20
      - series: clustd_alarms{cluster="web",instance="cm-1",code="slot-lost"}
        values: 1x20
    promql_expr_test:
      - expr: count by (code) (ALERTS{alertname="ClustdAlarm"})
        eval_time: 3m
        exp_samples: [{labels: '{code="slot-lost"}', value: 1}]

  - name: the master is lost, and another one takes over after half a minute
    interval: 15s
    input_series:
      - series: clustd_active{cluster="web",group="main",instance="cm-1"}
        values: 1x20 _x60
      - series: clustd_up{cluster="web",instance="cm-1"}
        values: 1x20 _x60
      - series: clustd_quorum_margin{cluster="web",instance="cm-2"}
        values: 1x20 0x60
      - series: clustd_verdict{cluster="web",instance="cm-2",verdict="OK"}
        values: 1x20 stale
      - series: clustd_verdict{cluster="web",instance="cm-2",verdict="NO MASTER"}
        values: _x21 1 1 stale
      - series: clustd_verdict{cluster="web",instance="cm-2",verdict="DEGRADED"}
        values: _x23 1x57
      - series: clustd_up{cluster="web",instance="cm-2"}
        values: 1x80
      - series: clustd_active{cluster="web",group="main",instance="cm-2"}
        values: 0x22 1x58
      - series: clustd_failovers_total{cause="silent",cluster="web",group="main",instance="cm-2"}
        values: 0x22 1x58
    alert_rule_test:
      - {eval_time: 6m, alertname: ClustdNoMaster}
      - eval_time: 7m
        alertname: ClustdFailover
        exp_alerts:
          - exp_labels: {cluster: web, group: main, severity: info}
            exp_annotations:
              summary: web has failed over to another machine
              description: "'clustd explain' says why."

  - name: nobody takes over
    interval: 15s
    input_series:
      - series: clustd_active{cluster="web",group="main",instance="cm-1"}
        values: 1x20 0x60
      - series: clustd_up{cluster="web",instance="cm-1"}
        values: 1x80
      - series: clustd_quorum_margin{cluster="web",instance="cm-1"}
        values: 1x80
      - series: clustd_verdict{cluster="web",instance="cm-1",verdict="OK"}
        values: 1x20 stale
      - series: clustd_verdict{cluster="web",instance="cm-1",verdict="NO MASTER"}
        values: _x21 1x59
      - series: clustd_up{cluster="web",instance="cm-2"}
        values: 1x80
      - series: clustd_active{cluster="web",group="main",instance="cm-2"}
        values: 0x80
    alert_rule_test:
      - {eval_time: 5m, alertname: ClustdNoMaster}
      - eval_time: 7m
        alertname: ClustdNoMaster
        exp_alerts:
          - exp_labels: {cluster: web, group: main, severity: critical}
            exp_annotations:
              summary: The service is down in web
              description: "There is no master, or clients cannot use it. 'clustd status' on any machine says why."

  - name: a stalled daemon and a missing voter
    interval: 15s
    input_series:
      - series: clustd_up{cluster="web",instance="cm-1"}
        values: 0x80
      - series: clustd_quorum_margin{cluster="web",instance="cm-2"}
        values: 0x80
      - series: clustd_up{cluster="web",instance="cm-2"}
        values: 1x80
      - series: clustd_active{cluster="web",group="main",instance="cm-2"}
        values: 1x80
      - series: clustd_verdict{cluster="web",instance="cm-2",verdict="DEGRADED"}
        values: 1x80
      - series: clustd_can_lose{cluster="web",instance="cm-2"}
        values: 0x80
    alert_rule_test:
      - eval_time: 10m
        alertname: ClustdDown
        exp_alerts:
          - exp_labels: {cluster: web, instance: cm-1, severity: warning}
            exp_annotations:
              summary: clustd is not responding on cm-1
              description: The daemon is stopped or stalled, or the machine is unreachable.
      - eval_time: 10m
        alertname: ClustdNoRedundancy
        exp_alerts:
          - exp_labels: {cluster: web, severity: warning}
            exp_annotations:
              summary: web cannot tolerate another failure
              description: "Bring back the missing machines or copies of the data: 'clustd status' names them."

  # cm-2 reboots from minute 1. Something else fails from minute 10 to 20, and the work is overdue from minute 30.
  - name: planned work is quiet until something else fails, or it is overdue
    interval: 1m
    input_series:
      - {series: 'up{job="clustd",instance="a"}', values: 1x40}
      - {series: 'up{job="clustd",instance="b"}', values: 1 0x39}
      - {series: 'up{job="clustd",instance="c"}', values: 1x9 0x9 1x20}
      - {series: 'clustd_up{job="clustd",cluster="web",instance="a"}', values: 1x40}
      - {series: 'clustd_up{job="clustd",cluster="web",instance="b"}', values: 1 stale}
      - {series: 'clustd_machine_info{job="clustd",cluster="web",instance="b",machine="cm-2"}', values: 1 stale}
      - {series: 'clustd_active{job="clustd",cluster="web",group="main",instance="a"}', values: 1x40}
      - {series: 'clustd_quorum_margin{job="clustd",cluster="web",instance="a"}', values: 0x40}
      - {series: 'clustd_can_lose{job="clustd",cluster="web",instance="a"}', values: 0x40}
      - {series: 'clustd_verdict{job="clustd",cluster="web",instance="a",verdict="DEGRADED"}', values: 1x40}
      - {series: 'clustd_alarms{job="clustd",cluster="web",instance="a",code="redundancy-lost"}', values: 1x40}
      - {series: 'clustd_link_up{job="clustd",cluster="web",instance="a",peer="cm-2"}', values: 1 0x39}
      - {series: 'clustd_planned_work{job="clustd",cluster="web",instance="a",machine="cm-2"}', values: 1x29 stale}
      - {series: 'clustd_only_planned_work{job="clustd",cluster="web",instance="a"}', values: 1x9 0x9 1x9 0x10}
      - {series: 'clustd_update_unfinished{job="clustd",cluster="web",instance="a",machine="cm-2"}', values: _x30 1x10}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 9m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="ClustdDown",instance="c"}', value: 1}
          - {labels: '{alertname="ClustdAlarm"}', value: 1}
          - {labels: '{alertname="ClustdNoRedundancy"}', value: 1}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 29m, exp_samples: []}
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 39m
        exp_samples:
          - {labels: '{alertname="ClustdDown",instance="b"}', value: 1}
          - {labels: '{alertname="ClustdLinkDown",instance="a"}', value: 1}
          - {labels: '{alertname="ClustdAlarm"}', value: 1}
          - {labels: '{alertname="ClustdNoRedundancy"}', value: 1}
          - {labels: '{alertname="ClustdUpdateUnfinished"}', value: 1}
