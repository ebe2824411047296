# Generated from deploy/helm/honua by UPDATE_GOLDEN=1 make test-kubernetes. DO NOT EDIT.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: honua
  labels:
    app.kubernetes.io/name: honua
    app.kubernetes.io/part-of: honua-gitops
spec:
  groups:
  - name: honua-gitops
    rules:
    - alert: GitOpsReconciliationFailed
      annotations:
        description: '{{ $value }} reconciliation failures in the last 5 minutes in environment {{ $labels.environment }}'
        remedy: honua deployment list -e {{ $labels.environment }}; honua deployment show ID says why
        summary: GitOps reconciliation failing repeatedly
      expr: |-
        max by (job, environment) (
          increase(honua_gitops_reconciliations_failure[5m]) or increase(honua_gitops_reconciliations_failure_total[5m])
        ) > 2
      for: 5m
      labels:
        severity: critical
    - alert: GitOpsReconciliationStalled
      annotations:
        description: No reconciliation attempts in the last 10 minutes in environment {{ $labels.environment }}
        remedy: 'honua status: is there a leader, and can it read the repository?'
        summary: GitOps reconciliation has stalled
      expr: max by (job, environment) (rate(honua_gitops_reconciliations_total[10m])) == 0
      for: 10m
      labels:
        severity: warning
    - alert: GitOpsReconciliationSlow
      annotations:
        description: 95th percentile reconciliation duration is {{ $value }}s in environment {{ $labels.environment }}
        remedy: honua deployment show ID shows which node took how long to stage
        summary: GitOps reconciliation is slow
      expr: |-
        histogram_quantile(0.95, sum by (job, environment, le) (
          max by (job, environment, status, le) (rate(honua_gitops_reconciliation_duration_bucket[15m]))
        )) > 60
      for: 5m
      labels:
        severity: warning
    - alert: GitOpsDeploymentPending
      annotations:
        description: '{{ $value }} deployments are in pending state in environment {{ $labels.environment }}'
        remedy: honua environment show {{ $labels.environment }} shows the deployment window, pause or running deployment that blocks them
        summary: Multiple deployments pending
      expr: max by (job, environment) (honua_gitops_deployments_pending) > 3
      for: 15m
      labels:
        severity: warning
    - alert: GitOpsApprovalTimeout
      annotations:
        description: A deployment approval has timed out in environment {{ $labels.environment }}
        remedy: honua deployment retry ID asks for approval again
        summary: Deployment approval timed out
      expr: |-
        max by (job, environment) (
          increase(honua_gitops_approval_timeout[1h]) or increase(honua_gitops_approval_timeout_total[1h])
        ) > 0
      for: 1m
      labels:
        severity: warning
    - alert: GitOpsApprovalWaiting
      annotations:
        description: In environment {{ $labels.environment }} since {{ $value | humanizeDuration }}
        remedy: honua deployment plan -e {{ $labels.environment }}; then approve or reject it
        summary: A deployment waits for approval for more than four hours
      expr: max by (job, environment) (honua_gitops_oldest_pending_approval_age_seconds) > 4 * 3600
      for: 5m
      labels:
        severity: warning
    - alert: HonuaGateStuck
      annotations:
        description: It has failed, or has not reported in time
        remedy: honua status names the layers; repair the CI job or the change, or approve the deployment
        summary: The test {{ $labels.test }} stops deployments to {{ $labels.environment }}
      expr: max by (job, environment, test) (honua_gitops_gate_test_deployments{state=~"failed|missing"}) > 0
      for: 30m
      labels:
        severity: warning
  - name: honua-cluster
    rules:
    - alert: HonuaNodeDown
      annotations:
        description: Prometheus has not been able to scrape it for two minutes
        remedy: read the node's log; see docs/operations/troubleshooting.md#a-node-is-down
        summary: Honua node {{ $labels.instance }} does not answer
      expr: up{job=~"honua.*"} == 0
      for: 2m
      labels:
        severity: warning
    - alert: HonuaNotScraped
      annotations:
        description: No other alert can fire, because there are no metrics from any Honua node
        remedy: check the scrape configuration, and whether any node runs
        summary: No Honua node is scraped at all
      expr: absent(honua_build_info)
      for: 5m
      labels:
        severity: critical
    - alert: HonuaClusterDown
      annotations:
        description: Readers probably get nothing, and no other alert of this cluster can fire
        remedy: check whether any node runs; after you uninstall a cluster, silence this alert for a day
        summary: No node of the cluster {{ $labels.job }} responds
      expr: |-
        (group by (job) (up{job=~"honua.*"}) or group by (job) (last_over_time(honua_build_info[1d])))
          unless on (job) honua_build_info
      for: 2m
      labels:
        severity: critical
    - alert: HonuaNoSpareVoter
      annotations:
        description: One more failure, drain or restart would stop deployments and rollbacks
        remedy: honua cluster status names the missing voters; run honua cluster ok-to-stop before any maintenance
        summary: The cluster {{ $labels.job }} cannot lose another voter
      expr: max by (job) (honua_raft_failure_tolerance) == 0 and on (job) max by (job) (honua_raft_voters) >= 3
      for: 10m
      labels:
        severity: warning
    - alert: HonuaQuorumLost
      annotations:
        description: Nothing can be deployed or decided; the nodes serve what they have
        remedy: start nodes until a majority of the voters reach each other; see docs/operations/troubleshooting.md#no-leader
        summary: The cluster {{ $labels.job }} has no quorum
      expr: max by (job) (honua_raft_has_quorum) == 0
      for: 1m
      labels:
        severity: critical
    - alert: HonuaNoLeader
      annotations:
        description: It is partitioned from the other nodes, or the cluster has no leader
        remedy: honua cluster status --stale on that node; check ports 7701 and 7702 to the others
        summary: Honua node {{ $labels.instance }} knows no leader
      expr: honua_raft_has_leader == 0
      for: 2m
      labels:
        severity: warning
    - alert: HonuaLeaderFlapping
      annotations:
        description: '{{ $value }} unplanned changes of leader in 15 minutes'
        remedy: honua cluster status lists the cause of each change
        summary: The cluster {{ $labels.job }} has frequent leader elections
      expr: |
        round(max by (job) (sum by (job, instance) (
          increase(honua_raft_leader_changes_total{cause!~"shutdown|transfer|unknown"}[15m])
        ))) > 3
      for: 5m
      labels:
        severity: warning
    - alert: HonuaNodeHalted
      annotations:
        description: It cannot safely apply a log entry or read a file
        remedy: its log names the cause; see docs/operations/troubleshooting.md#a-node-exits-or-reports-corruption
        summary: Honua node {{ $labels.instance }} has halted
      expr: honua_raft_halted == 1
      for: 0m
      labels:
        severity: critical
    - alert: HonuaNodeBehind
      annotations:
        description: It is {{ $value }} activations behind
        remedy: honua environment drift {{ $labels.environment }}; the node's log says what holds it back
        summary: Node {{ $labels.node }} serves an earlier configuration of {{ $labels.environment }}
      expr: |-
        max by (job, environment) (honua_gitops_active_activation_index)
          - on (job, environment) group_right ()
        max by (job, environment, node) (honua_gitops_served_activation_index) > 0
      for: 5m
      labels:
        severity: warning
    - alert: HonuaCommitSlow
      annotations:
        description: 99th percentile of a commit is {{ $value }}s
        remedy: the leader's disk (honua_raft_log_write_duration_seconds), or the network between the nodes
        summary: The cluster {{ $labels.job }} has a high Raft commit latency
      expr: histogram_quantile(0.99, sum by (job, le) (rate(honua_raft_commit_duration_seconds_bucket[10m]))) > 1
      for: 10m
      labels:
        severity: warning
  - name: honua-content
    rules:
    - alert: HonuaDrift
      annotations:
        description: A data source does not answer as it did when the configuration was staged
        remedy: honua environment drift {{ $labels.environment }} names the layer
        summary: A layer of {{ $labels.environment }} is broken on {{ $labels.node }}
      expr: max by (job, environment, node) (honua_gitops_drift) == 1
      for: 5m
      labels:
        severity: warning
    - alert: HonuaRowFindings
      annotations:
        description: A layer is empty, fails a check, or publishes a new column
        remedy: honua environment drift {{ $labels.environment }} names the layer
        summary: 'Database rows of {{ $labels.environment }} need attention: {{ $labels.code }}'
      expr: max by (job, environment, code) (honua_gitops_row_findings) > 0
      for: 1m
      labels:
        severity: warning
    - alert: HonuaCaptureHeld
      annotations:
        description: Readers of {{ $labels.environment }} still get the earlier rows, including deleted ones
        remedy: honua capture list -e {{ $labels.environment }}; then approve or reject the capture
        summary: New rows of {{ $labels.table }} have been awaiting approval for more than four hours
      expr: max by (job, environment, table) (honua_gitops_capture_approval_age_seconds) > 4 * 3600
      for: 5m
      labels:
        severity: warning
    - alert: HonuaCaptureFailed
      annotations:
        description: The table cannot be read, or its rows fail a check. Readers of {{ $labels.environment }} still get the earlier rows
        remedy: honua capture list -e {{ $labels.environment }} names the cause
        summary: '{{ $labels.table }} cannot be captured'
      expr: max by (job, environment, table) (honua_gitops_capture_failed) == 1
      for: 1m
      labels:
        severity: warning
    - alert: HonuaEnvironmentUnhealthy
      annotations:
        description: The active version failed its verification, and was not rolled back
        remedy: honua environment show {{ $labels.environment }}; then roll back or commit a correction
        summary: Environment {{ $labels.environment }} is Unhealthy
      expr: max by (job, environment) (honua_gitops_environment_health{health="Unhealthy"}) == 1
      for: 1m
      labels:
        severity: critical
    - alert: HonuaDecisionLost
      annotations:
        description: Readers may get a version that was withdrawn, and the environment is paused
        remedy: honua status names the activation; repeat it, and run honua environment resume {{ $labels.environment }}
        summary: The cluster has lost a deployment or rollback of {{ $labels.environment }}
      expr: max by (job, environment) (honua_gitops_decision_lost) == 1
      labels:
        severity: critical
    - alert: HonuaOutOfSync
      annotations:
        description: 'No deployment is pending: the newest commit failed, or is set aside'
        remedy: honua status names the reason; commit a correction
        summary: Environment {{ $labels.environment }} does not serve the head of its branch
      expr: |-
        max by (job, environment) (honua_gitops_out_of_sync) == 1
          unless on (job, environment) max by (job, environment) (honua_gitops_paused) == 1
          unless on (job, environment)
        max by (job, environment) (honua_gitops_deployments_awaiting_approval + honua_gitops_deployments_pending) > 0
      for: 30m
      labels:
        severity: warning
    - alert: HonuaGitErrors
      annotations:
        description: No new commit can be deployed; the nodes serve what they have
        remedy: docs/reference/codes.md has an entry for {{ $labels.code }}
        summary: 'Reading branch {{ $labels.branch }} fails: {{ $labels.code }}'
      expr: max by (job, branch, code) (honua_gitops_poll_failing{code!="format_needed"}) == 1
      for: 5m
      labels:
        severity: warning
  - name: honua-machine
    rules:
    - alert: HonuaCertificateExpiresSoon
      annotations:
        description: In {{ $value | humanizeDuration }}
        remedy: renew it; see docs/operations/maintenance.md#renew-certificates
        summary: Certificate {{ $labels.file }} of {{ $labels.instance }} expires in less than 14 days
      expr: |
        min by (job, instance, file) (honua_tls_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
        unless on (job, instance, file)
        honua_tls_certificate_expiry_timestamp_seconds - time() > honua_tls_certificate_lifetime_seconds / 4
      for: 10m
      labels:
        severity: warning
    - alert: HonuaCertificateExpiry
      annotations:
        description: In {{ $value | humanizeDuration }}; after that, clients and nodes cannot connect to this node
        remedy: renew it now; see docs/operations/maintenance.md#renew-certificates
        summary: Certificate {{ $labels.file }} of {{ $labels.instance }} has expired, or expires in less than two days
      expr: |
        min by (job, instance, file) (honua_tls_certificate_expiry_timestamp_seconds) - time() < 2 * 86400
        unless on (job, instance, file)
        honua_tls_certificate_expiry_timestamp_seconds - time() > honua_tls_certificate_lifetime_seconds / 10
      for: 0m
      labels:
        severity: critical
    - alert: HonuaDiskFilling
      annotations:
        description: '{{ $value | humanizePercentage }} free'
        remedy: free disk space before the Raft log fills the disk; see docs/operations/troubleshooting.md#the-disk-is-full
        summary: The disk of {{ $labels.instance }} ({{ $labels.directory }}) has less than 15 % free
      expr: min by (job, instance, directory) (honua_disk_free_bytes / honua_disk_size_bytes) < 0.15
      for: 10m
      labels:
        severity: warning
    - alert: HonuaDiskFull
      annotations:
        description: '{{ $value | humanizePercentage }} free; a node that cannot write takes no part in the cluster'
        remedy: free disk space now; see docs/operations/troubleshooting.md#the-disk-is-full
        summary: The disk of {{ $labels.instance }} ({{ $labels.directory }}) has less than 5 % free
      expr: min by (job, instance, directory) (honua_disk_free_bytes / honua_disk_size_bytes) < 0.05
      for: 1m
      labels:
        severity: critical
    - alert: HonuaNotificationsStuck
      annotations:
        description: The oldest has waited for {{ $value | humanizeDuration }}
        remedy: honua notification list says why; honua notification test {{ $labels.target }} tries it
        summary: Messages do not reach {{ $labels.target }}
      expr: max by (job, target) (honua_notification_lag_seconds) > 15 * 60
      for: 5m
      labels:
        severity: warning
    - alert: HonuaNotificationsRefused
      annotations:
        description: '{{ $value | humanize }} in the last hour'
        remedy: honua notification list says why; after the fix, run honua notification retry {{ $labels.target }}
        summary: Messages for {{ $labels.target }} are set aside or dropped
      expr: max by (job, target) (increase(honua_notifications_total{result=~"refused|dropped"}[1h])) > 0
      labels:
        severity: warning
    - alert: HonuaBackupFailed
      annotations:
        description: '{{ $value | humanize }} attempts failed in the last 15 minutes'
        remedy: 'honua cluster status says why: the directory, its disk, or no quorum'
        summary: Scheduled backups of {{ $labels.instance }} fail
      expr: sum by (job, instance) (increase(honua_backup_attempts_total{result="failed"}[15m])) > 2
      for: 5m
      labels:
        severity: warning
    - alert: HonuaBackupOverdue
      annotations:
        description: It is {{ $value | humanizeDuration }} old
        remedy: honua cluster status shows the cause; until it is fixed, run honua cluster snapshot save FILE
        summary: The newest backup of {{ $labels.instance }} is older than two intervals
      expr: |-
        time() - max by (job, instance) (honua_backup_last_success_timestamp_seconds) > 2 * max by (job, instance) (honua_backup_interval_seconds)
          unless on (job) max by (job) (honua_gitops_active_activation_index) == 0
      for: 10m
      labels:
        severity: critical
    - alert: HonuaReadersQueued
      annotations:
        description: More than 20 requests are waiting on average, or requests get 503
        remedy: add a read replica; if the CPUs of the node are not busy, capture the slow tables
        summary: '{{ $labels.instance }} has more readers than it can serve'
      expr: max by (job, instance) (rate(honua_ogc_queued_seconds_total[5m]) > 20 or rate(honua_ogc_refused_requests_total[5m]) > 0.1)
      for: 10m
      labels:
        severity: warning
  - name: honua-slo-records
    rules:
    - expr: |-
        (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[5m])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[5m])) * 0)
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[5m]))
      record: job:honua_ogc_errors:ratio_rate5m
    - expr: |-
        (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[30m])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[30m])) * 0)
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[30m]))
      record: job:honua_ogc_errors:ratio_rate30m
    - expr: |-
        (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[1h])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[1h])) * 0)
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[1h]))
      record: job:honua_ogc_errors:ratio_rate1h
    - expr: |-
        (sum by (job) (rate(honua_ogc_request_duration_seconds_count{status=~"5.."}[6h])) or sum by (job) (rate(honua_ogc_request_duration_seconds_count[6h])) * 0)
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[6h]))
      record: job:honua_ogc_errors:ratio_rate6h
    - expr: |-
        1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[5m]))
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[5m]))
      record: job:honua_ogc_slow:ratio_rate5m
    - expr: |-
        1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[30m]))
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[30m]))
      record: job:honua_ogc_slow:ratio_rate30m
    - expr: |-
        1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[1h]))
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[1h]))
      record: job:honua_ogc_slow:ratio_rate1h
    - expr: |-
        1 - sum by (job) (rate(honua_ogc_request_duration_seconds_bucket{le="0.5"}[6h]))
          / sum by (job) (rate(honua_ogc_request_duration_seconds_count[6h]))
      record: job:honua_ogc_slow:ratio_rate6h
  - name: honua-slo
    rules:
    - alert: HonuaAvailabilityBurnsFast
      annotations:
        description: '{{ $value | humanizePercentage }} of the requests of the last hour were answered with a 5xx'
        remedy: honua status; honua environment drift ENV names layers that cannot be served
        summary: '{{ $labels.job }}: requests fail, the month''s error budget is gone in two days'
      expr: job:honua_ogc_errors:ratio_rate1h > 14.4 * 0.001 and job:honua_ogc_errors:ratio_rate5m > 14.4 * 0.001
      for: 2m
      labels:
        severity: critical
    - alert: HonuaAvailabilityBurnsSlowly
      annotations:
        description: '{{ $value | humanizePercentage }} of the requests of the last six hours were answered with a 5xx'
        remedy: honua status; honua environment drift ENV names layers that cannot be served
        summary: '{{ $labels.job }}: requests fail, the month''s error budget is gone in five days'
      expr: job:honua_ogc_errors:ratio_rate6h > 6 * 0.001 and job:honua_ogc_errors:ratio_rate30m > 6 * 0.001
      for: 15m
      labels:
        severity: warning
    - alert: HonuaLatencyBurnsFast
      annotations:
        description: '{{ $value | humanizePercentage }} of the requests of the last hour took more than 500 ms'
        remedy: 'the data sources, or too few nodes: see docs/operations/scaling.md#overload'
        summary: '{{ $labels.job }}: requests are slow, the month''s budget is gone in two days'
      expr: job:honua_ogc_slow:ratio_rate1h > 14.4 * 0.01 and job:honua_ogc_slow:ratio_rate5m > 14.4 * 0.01
      for: 2m
      labels:
        severity: critical
    - alert: HonuaLatencyBurnsSlowly
      annotations:
        description: '{{ $value | humanizePercentage }} of the requests of the last six hours took more than 500 ms'
        remedy: 'the data sources, or too few nodes: see docs/operations/scaling.md#overload'
        summary: '{{ $labels.job }}: requests are slow, the month''s budget is gone in five days'
      expr: job:honua_ogc_slow:ratio_rate6h > 6 * 0.01 and job:honua_ogc_slow:ratio_rate30m > 6 * 0.01
      for: 15m
      labels:
        severity: warning
