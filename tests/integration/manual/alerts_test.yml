# For `promtool test rules`; test_reference.py runs it. "0x6" would be a hexadecimal number.
rule_files: [../../../deploy/prometheus/alerts.yml]
tests:
  - name: a group that is well, with an election and a short restart
    interval: 1m
    input_series:
      - {series: 'up{job="noctua", instance="n1"}', values: 1 1 0 0 1x10}
      - {series: 'noctua_leader{job="noctua", instance="n1"}', values: 1 1 stale _ 0+0x10}
      - {series: 'noctua_leader{job="noctua", instance="n2"}', values: 0 0 0 1x11}
      - {series: 'noctua_up_to_date{job="noctua", instance="n2"}', values: 1 1 0 1x11}
      - {series: 'noctua_alarms_told{job="noctua", instance="n2"}', values: 1 0 0 1x11}
      - {series: 'noctua_alarm{job="noctua", instance="n2", alarm="blocked"}', values: 0+0x14}
      - {series: 'up{job="other", instance="db"}', values: 0+0x14}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[15m])
        eval_time: 14m
        exp_samples: []

  - name: a dead node leaves the other one without a quorum
    interval: 1m
    input_series:
      - {series: 'up{job="noctua", instance="n1"}', values: 1 0+0x10}
      - {series: 'noctua_leader{job="noctua", instance="n1"}', values: 1 stale}
      - {series: 'noctua_leader{job="noctua", instance="n2"}', values: 0+0x11}
      - {series: 'noctua_up_to_date{job="noctua", instance="n2"}', values: 1 0+0x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: NoctuaNodeDown, exp_alerts: []}
      - eval_time: 6m
        alertname: NoctuaNodeDown
        exp_alerts:
          - exp_labels: {job: noctua, instance: n1, severity: warning}
            exp_annotations:
              summary: "n1 doesn't answer, so an automatic failover may lack a vote. Run: noctuactl nodes"
      - eval_time: 3m
        alertname: NoctuaNoLeader
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "No node that Prometheus reaches is the leader, so nothing may move. Run: noctuactl status"
      - eval_time: 3m
        alertname: NoctuaNodeNotReady
        exp_alerts:
          - exp_labels: {job: noctua, instance: n2, severity: warning}
            exp_annotations: {summary: "n2 has no quorum, or can't catch up. Run: noctuactl nodes"}

  - name: each alarm and service alerts once, and a move is no emergency
    interval: 1m
    input_series:
      - {series: 'noctua_alarm{job="noctua", instance="n1", alarm="blocked"}', values: 1x2}
      - {series: 'noctua_alarm{job="noctua", instance="n1", alarm="blocked", service="shop"}', values: 1x2}
      - {series: 'noctua_alarm{job="noctua", instance="n2", alarm="blocked"}', values: 1x2}
      - {series: 'noctua_alarm{job="noctua", instance="n2", alarm="blocked", service="shop"}', values: 1x2}
      - {series: 'noctua_alarm{job="noctua", instance="n1", alarm="certificate"}', values: 0+0x2}
      - {series: 'noctua_alarm{job="noctua", instance="n2", alarm="certificate"}', values: 1x2}
      - {series: 'noctua_alarm{job="noctua", instance="n1", alarm="moving"}', values: 1x2}
      - {series: 'noctua_alarm{job="noctua", instance="n1", alarm="moving", service="mail"}', values: 1x2}
    alert_rule_test:
      - eval_time: 1m
        alertname: NoctuaAlarm
        exp_alerts:
          - exp_labels: {job: noctua, alarm: blocked, service: shop, severity: critical}
            exp_annotations: {summary: "Alarm blocked of shop. Run: noctuactl status"}
          - exp_labels: {job: noctua, alarm: certificate, severity: critical}
            exp_annotations: {summary: "Alarm certificate. Run: noctuactl status"}
      - eval_time: 1m
        alertname: NoctuaServiceMoves
        exp_alerts:
          - exp_labels: {job: noctua, service: mail, severity: info}
            exp_annotations: {summary: "mail is moving, or is about to move. Run: noctuactl status"}

  - name: pages don't arrive
    interval: 1m
    input_series:
      - {series: 'noctua_alarms_told{job="noctua", instance="n1"}', values: 0+0x6}
    alert_rule_test:
      - eval_time: 5m
        alertname: NoctuaPagesNotDelivered
        exp_alerts:
          - exp_labels: {job: noctua, instance: n1, severity: critical}
            exp_annotations: {summary: "n1 can't reach PagerDuty or its webhook. Its log says why"}
