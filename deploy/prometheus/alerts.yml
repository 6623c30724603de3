# Prometheus alert rules for Noctua (docs/reference/metrics.md). The scrape job must be named "noctua".
#
# Nodes page by themselves. These rules cover what a node can't report, and repeat its alarms for teams that page
# through Alertmanager alone.
groups:
  - name: noctua
    rules:
      - alert: NoctuaNodeDown
        expr: up{job="noctua"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} doesn't answer, so an automatic failover may lack a vote. Run: noctuactl nodes"

      # Also when the job has no targets at all.
      - alert: NoctuaNoLeader
        expr: absent(noctua_leader{job="noctua"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node that Prometheus reaches is the leader, so nothing may move. Run: noctuactl status"

      - alert: NoctuaNodeNotReady
        expr: noctua_up_to_date == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no quorum, or can't catch up. Run: noctuactl nodes"

      # One alert for each alarm and service, however many nodes have it. An alarm of the group has no service.
      - alert: NoctuaAlarm
        expr: |
          max by (job, alarm, service) (noctua_alarm{alarm!~"suspect|moving", service!=""}) == 1
          or on (job, alarm)
          max by (job, alarm) (noctua_alarm{alarm!~"suspect|moving", service=""}) == 1
        labels: {severity: critical}
        annotations:
          summary: "Alarm {{ $labels.alarm }}{{ with $labels.service }} of {{ . }}{{ end }}. Run: noctuactl status"

      - alert: NoctuaServiceMoves
        expr: max by (job, service) (noctua_alarm{alarm=~"suspect|moving", service!=""}) == 1
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.service }} is moving, or is about to move. Run: noctuactl status"

      - alert: NoctuaPagesNotDelivered
        expr: noctua_alarms_told == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} can't reach PagerDuty or its webhook. Its log says why"
