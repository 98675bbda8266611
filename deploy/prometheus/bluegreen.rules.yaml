# Alerts about blue-green releases, for the metrics of docs/metrics.md. What to do
# about each is in docs/troubleshooting.md. Check and try them:
#
#   promtool check rules bluegreen.rules.yaml
#   promtool test rules bluegreen.test.yaml
groups:
  - name: bluegreen-control # from bluegreen metrics
    rules:
      - alert: BluegreenNacosDown
        expr: bluegreen_nacos_up == 0 or absent(bluegreen_nacos_up)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: The bluegreen exporter cannot read Nacos, or is not scraped
          description: Services keep their current rules. Releases make no progress.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreennacosdown
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenUnreadable
        expr: bluegreen_channel_readable == 0 or bluegreen_reports_readable == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ with $labels.channel }}The documents of channel {{ . }}{{ else }}The reports of some processes{{ end }} cannot be read'
          description: Processes keep the last good rules; the channel cannot be changed.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenunreadable
      - alert: BluegreenCertificateRevoked
        expr: bluegreen_certificate_revoked == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.color }} of channel {{ $labels.channel }} was certified as drained, but new work has started on it'
          description: Do not restart its processes.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreencertificaterevoked
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenColorDown
        expr: sum by (channel) (bluegreen_channel_holds{kind="down"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'A colour of channel {{ $labels.channel }} has lost all processes of {{ $value }} services'
          description: The other colour serves these services if it has a share. The release has stopped.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreencolordown
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenProcessNotFollowing
        expr: sum by (channel, kind) (bluegreen_channel_holds{kind!~"short|down"}) > 0 and on (channel) bluegreen_channel_active == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} processes do not follow channel {{ $labels.channel }}: {{ $labels.kind }}'
          description: The release waits for them.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenprocessnotfollowing
      - alert: BluegreenProcessProblem
        expr: bluegreen_processes_with_problems > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} processes of {{ $labels.service }}/{{ $labels.color }} have a problem with the rules'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenprocessproblem
      - alert: BluegreenJobOverdue
        expr: max by (service, name) (bluegreen_job_overdue_seconds) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A run of job {{ $labels.name }} of {{ $labels.service }} is overdue'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenjoboverdue
      - alert: BluegreenJobsUnreadable
        expr: bluegreen_jobs_readable == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Some timed jobs cannot be read, so an overdue one would go unnoticed
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenjobsunreadable
      - alert: BluegreenReleaseAborted
        # With the label status, the change from aborting to aborted would be a second alert.
        # A release can abort and roll back between two scrapes, so the alert lasts for 15 minutes after that.
        expr: >-
          max without (status) (
            bluegreen_release_status{status=~"aborting|aborted|failed"}
            or bluegreen_release_status{status="given-up"}
              and ignoring (status, result) bluegreen_release_gates{result="failed"} > 0
              and ignoring (status) time() - bluegreen_release_status_timestamp_seconds < 15 * 60
          ) == 1
        labels: {severity: critical}
        annotations:
          summary: 'The release of channel {{ $labels.channel }} was aborted or has failed'
          description: bluegreen status shows the cause, and whether the release has rolled back or waits for an operator.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenreleaseaborted
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenReleaseUnattended
        expr: >-
          bluegreen_release_unattended == 1
          unless on (channel) bluegreen_release_status{status=~"aborting|aborted|failed"} == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'No process runs the release of channel {{ $labels.channel }}'
          description: The release makes no progress, and no gate watches its new code.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenreleaseunattended
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenReleaseWaits
        expr: bluegreen_release_status{status=~"waiting|paused"} == 1
        for: 4h
        labels: {severity: info}
        annotations:
          summary: 'The release of channel {{ $labels.channel }} has been {{ $labels.status }} for hours'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenreleasewaits
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenNewCodeWorse
        # A plan aborts within seconds. This is for channels that are moved by hand or have no runner.
        expr: >-
          bluegreen_channel_health{state=~"worse|different"} == 1
          and on (channel, color) bluegreen_channel_share_wanted_ratio > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The new code in channel {{ $labels.channel }} is worse than the old code or differs from it, and the release was not aborted'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreennewcodeworse
          emergency_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/emergency.md
      - alert: BluegreenShareOff
        expr: abs(bluegreen_channel_share_measured_ratio - bluegreen_channel_share_wanted_ratio) > 0.1 and on (channel) bluegreen_channel_active == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.color }} of channel {{ $labels.channel }} gets a share of the requests that differs from the rules'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenshareoff
      - alert: BluegreenTraceCrossing
        # A series that was not there ten minutes ago began with its first crossing.
        expr: >-
          increase(bluegreen_trace_crossings_total{allowed="false"}[10m]) > 0
          or (bluegreen_trace_crossings_total{allowed="false"} unless bluegreen_trace_crossings_total offset 10m) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Requests have crossed to the other colour in channel {{ $labels.channel }}: {{ $labels.reason }}'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreentracecrossing

  - name: bluegreen-services # from the services themselves
    rules:
      - alert: BluegreenCrossing
        expr: >-
          sum by (bluegreen_channel, bluegreen_reason) (
            increase(bluegreen_crossings_total{bluegreen_reason!="lane-empty"}[10m])
            or (bluegreen_crossings_total{bluegreen_reason!="lane-empty"} unless bluegreen_crossings_total offset 10m)
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Calls have crossed to the other colour{{ with $labels.bluegreen_channel }} in channel {{ . }}{{ end }}: {{ $labels.bluegreen_reason }}'
          description: This is expected after an abort, until the in-flight requests have ended.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreencrossing
      - alert: BluegreenRulesRefused
        expr: sum by (job) (increase(bluegreen_rule_updates_total{bluegreen_reason="refused"}[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Processes of {{ $labels.job }} reject a rules document'
          description: The processes follow the last valid rules.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenrulesrefused
      - alert: BluegreenGroupUnattended
        expr: max by (bluegreen_mq_group) (bluegreen_mq_unattended) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Messages wait in consumer group {{ $labels.bluegreen_mq_group }}, which has no consumers'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreengroupunattended
      - alert: BluegreenGroupUnreadable
        expr: max by (bluegreen_mq_group) (bluegreen_mq_unreadable) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The backlog of consumer group {{ $labels.bluegreen_mq_group }} cannot be read from the broker'
          description: BluegreenGroupUnattended cannot fire for this group until the backlog can be read.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreengroupunreadable
      - alert: BluegreenMetricsWithDots
        expr: count by (job) ({__name__=~"bluegreen[.].+"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Metrics of {{ $labels.job }} have dots in their names'
          description: The other alerts of this group cannot fire for these processes.
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenmetricswithdots
      - alert: BluegreenJobStuck
        expr: max by (bluegreen_job_name, bluegreen_job_state) (bluegreen_job_status{bluegreen_job_state=~"overdue|fenced"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Job {{ $labels.bluegreen_job_name }} is {{ $labels.bluegreen_job_state }} in at least one process'
          runbook_url: https://github.com/bluegreen-go/bluegreen/blob/main/docs/troubleshooting.md#bluegreenjobstuck
