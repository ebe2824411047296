# Alerts of Honua GitOps. Each has a remedy. docs/operations/monitoring.md says how to load them.
#
# The counts of deployments are replicated: every node exports the same value, so rules take the maximum of the
# nodes and never their sum. `job` tells clusters apart; each is scraped as a job of its own.
#
# The first group has the names and thresholds of the operators' runbook. Where its expression cannot work, it is
# corrected here, and a comment says how. Over OTLP, Prometheus appends _total to the counters that lack it.
groups:
  - name: honua-gitops
    rules:
      - alert: GitOpsReconciliationFailed
        expr: |-
          max by (job, environment) (
            increase(honua_gitops_reconciliations_failure[5m]) or increase(honua_gitops_reconciliations_failure_total[5m])
          ) > 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "GitOps reconciliation failing repeatedly"
          description: "{{ $value }} reconciliation failures in the last 5 minutes in environment {{ $labels.environment }}"
          remedy: "honua deployment list -e {{ $labels.environment }}; honua deployment show ID says why"

      - alert: GitOpsReconciliationStalled
        expr: max by (job, environment) (rate(honua_gitops_reconciliations_total[10m])) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "GitOps reconciliation has stalled"
          description: "No reconciliation attempts in the last 10 minutes in environment {{ $labels.environment }}"
          remedy: "honua status: is there a leader, and can it read the repository?"

      # The runbook's expression takes the quantile of the buckets themselves, but the quantile needs their rate.
      - alert: GitOpsReconciliationSlow
        expr: |-
          histogram_quantile(0.95, sum by (job, environment, le) (
            max by (job, environment, status, le) (rate(honua_gitops_reconciliation_duration_bucket[15m]))
          )) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "GitOps reconciliation is slow"
          description: "95th percentile reconciliation duration is {{ $value }}s in environment {{ $labels.environment }}"
          remedy: "honua deployment show ID shows which node took how long to stage"

      - alert: GitOpsDeploymentPending
        expr: max by (job, environment) (honua_gitops_deployments_pending) > 3
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Multiple deployments pending"
          description: "{{ $value }} deployments are in pending state in environment {{ $labels.environment }}"
          remedy: "honua environment show {{ $labels.environment }} shows the deployment window, pause or running deployment that blocks them"

      # The runbook tests the counter itself, which would fire for ever after the first timeout.
      - alert: GitOpsApprovalTimeout
        expr: |-
          max by (job, environment) (
            increase(honua_gitops_approval_timeout[1h]) or increase(honua_gitops_approval_timeout_total[1h])
          ) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Deployment approval timed out"
          description: "A deployment approval has timed out in environment {{ $labels.environment }}"
          remedy: "honua deployment retry ID asks for approval again"

      # The runbook's table: deployments waiting for approval, age over four hours.
      - alert: GitOpsApprovalWaiting
        expr: max by (job, environment) (honua_gitops_oldest_pending_approval_age_seconds) > 4 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A deployment waits for approval for more than four hours"
          description: "In environment {{ $labels.environment }} since {{ $value | humanizeDuration }}"
          remedy: "honua deployment plan -e {{ $labels.environment }}; then approve or reject it"

      - alert: HonuaGateStuck
        expr: max by (job, environment, test) (honua_gitops_gate_test_deployments{state=~"failed|missing"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "The test {{ $labels.test }} stops deployments to {{ $labels.environment }}"
          description: "It has failed, or has not reported in time"
          remedy: "honua status names the layers; repair the CI job or the change, or approve the deployment"

  - name: honua-cluster
    rules:
      - alert: HonuaNodeDown
        expr: up{job=~"honua.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Honua node {{ $labels.instance }} does not answer"
          description: "Prometheus has not been able to scrape it for two minutes"
          remedy: "read the node's log; see docs/operations/troubleshooting.md#a-node-is-down"

      - alert: HonuaNotScraped
        expr: absent(honua_build_info)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "No Honua node is scraped at all"
          description: "No other alert can fire, because there are no metrics from any Honua node"
          remedy: "check the scrape configuration, and whether any node runs"

      # A cluster whose pods are gone has no targets, so only its past metrics show that it is missing.
      - alert: HonuaClusterDown
        expr: |-
          (group by (job) (up{job=~"honua.*"}) or group by (job) (last_over_time(honua_build_info[1d])))
            unless on (job) honua_build_info
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "No node of the cluster {{ $labels.job }} responds"
          description: "Readers probably get nothing, and no other alert of this cluster can fire"
          remedy: "check whether any node runs; after you uninstall a cluster, silence this alert for a day"

      - alert: HonuaNoSpareVoter
        expr: max by (job) (honua_raft_failure_tolerance) == 0 and on (job) max by (job) (honua_raft_voters) >= 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The cluster {{ $labels.job }} cannot lose another voter"
          description: "One more failure, drain or restart would stop deployments and rollbacks"
          remedy: "honua cluster status names the missing voters; run honua cluster ok-to-stop before any maintenance"

      - alert: HonuaQuorumLost
        expr: max by (job) (honua_raft_has_quorum) == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The cluster {{ $labels.job }} has no quorum"
          description: "Nothing can be deployed or decided; the nodes serve what they have"
          remedy: "start nodes until a majority of the voters reach each other; see docs/operations/troubleshooting.md#no-leader"

      - alert: HonuaNoLeader
        expr: honua_raft_has_leader == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Honua node {{ $labels.instance }} knows no leader"
          description: "It is partitioned from the other nodes, or the cluster has no leader"
          remedy: "honua cluster status --stale on that node; check ports 7701 and 7702 to the others"

      - alert: HonuaLeaderFlapping
        # Planned handovers do not count. Neither does "unknown", which is all that a restarted node may know of one.
        expr: |
          round(max by (job) (sum by (job, instance) (
            increase(honua_raft_leader_changes_total{cause!~"shutdown|transfer|unknown"}[15m])
          ))) > 3
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The cluster {{ $labels.job }} has frequent leader elections"
          description: "{{ $value }} unplanned changes of leader in 15 minutes"
          remedy: "honua cluster status lists the cause of each change"

      - alert: HonuaNodeHalted
        expr: honua_raft_halted == 1
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "Honua node {{ $labels.instance }} has halted"
          description: "It cannot safely apply a log entry or read a file"
          remedy: "its log names the cause; see docs/operations/troubleshooting.md#a-node-exits-or-reports-corruption"

      - alert: HonuaNodeBehind
        expr: |-
          max by (job, environment) (honua_gitops_active_activation_index)
            - on (job, environment) group_right ()
          max by (job, environment, node) (honua_gitops_served_activation_index) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Node {{ $labels.node }} serves an earlier configuration of {{ $labels.environment }}"
          description: "It is {{ $value }} activations behind"
          remedy: "honua environment drift {{ $labels.environment }}; the node's log says what holds it back"

      - alert: HonuaCommitSlow
        expr: |-
          histogram_quantile(0.99, sum by (job, le) (rate(honua_raft_commit_duration_seconds_bucket[10m]))) > 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The cluster {{ $labels.job }} has a high Raft commit latency"
          description: "99th percentile of a commit is {{ $value }}s"
          remedy: "the leader's disk (honua_raft_log_write_duration_seconds), or the network between the nodes"

  - name: honua-content
    rules:
      - alert: HonuaDrift
        expr: max by (job, environment, node) (honua_gitops_drift) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "A layer of {{ $labels.environment }} is broken on {{ $labels.node }}"
          description: "A data source does not answer as it did when the configuration was staged"
          remedy: "honua environment drift {{ $labels.environment }} names the layer"

      - alert: HonuaRowFindings
        expr: max by (job, environment, code) (honua_gitops_row_findings) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Database rows of {{ $labels.environment }} need attention: {{ $labels.code }}"
          description: "A layer is empty, fails a check, or publishes a new column"
          remedy: "honua environment drift {{ $labels.environment }} names the layer"

      - alert: HonuaCaptureHeld
        expr: max by (job, environment, table) (honua_gitops_capture_approval_age_seconds) > 4 * 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "New rows of {{ $labels.table }} have been awaiting approval for more than four hours"
          description: "Readers of {{ $labels.environment }} still get the earlier rows, including deleted ones"
          remedy: "honua capture list -e {{ $labels.environment }}; then approve or reject the capture"

      - alert: HonuaCaptureFailed
        expr: max by (job, environment, table) (honua_gitops_capture_failed) == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.table }} cannot be captured"
          description: "The table cannot be read, or its rows fail a check. Readers of {{ $labels.environment }} still get the earlier rows"
          remedy: "honua capture list -e {{ $labels.environment }} names the cause"

      - alert: HonuaEnvironmentUnhealthy
        expr: max by (job, environment) (honua_gitops_environment_health{health="Unhealthy"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Environment {{ $labels.environment }} is Unhealthy"
          description: "The active version failed its verification, and was not rolled back"
          remedy: "honua environment show {{ $labels.environment }}; then roll back or commit a correction"

      - alert: HonuaDecisionLost
        expr: max by (job, environment) (honua_gitops_decision_lost) == 1
        labels:
          severity: critical
        annotations:
          summary: "The cluster has lost a deployment or rollback of {{ $labels.environment }}"
          description: "Readers may get a version that was withdrawn, and the environment is paused"
          remedy: "honua status names the activation; repeat it, and run honua environment resume {{ $labels.environment }}"

      - alert: HonuaOutOfSync
        expr: |-
          max by (job, environment) (honua_gitops_out_of_sync) == 1
            unless on (job, environment) max by (job, environment) (honua_gitops_paused) == 1
            unless on (job, environment)
          max by (job, environment) (honua_gitops_deployments_awaiting_approval + honua_gitops_deployments_pending) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "Environment {{ $labels.environment }} does not serve the head of its branch"
          description: "No deployment is pending: the newest commit failed, or is set aside"
          remedy: "honua status names the reason; commit a correction"

      - alert: HonuaGitErrors
        expr: max by (job, branch, code) (honua_gitops_poll_failing{code!="format_needed"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Reading branch {{ $labels.branch }} fails: {{ $labels.code }}"
          description: "No new commit can be deployed; the nodes serve what they have"
          remedy: "docs/reference/codes.md has an entry for {{ $labels.code }}"

  - name: honua-machine
    rules:
      - alert: HonuaCertificateExpiresSoon
        expr: |
          min by (job, instance, file) (honua_tls_certificate_expiry_timestamp_seconds) - time() < 14 * 86400
          unless on (job, instance, file)
          honua_tls_certificate_expiry_timestamp_seconds - time() > honua_tls_certificate_lifetime_seconds / 4
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Certificate {{ $labels.file }} of {{ $labels.instance }} expires in less than 14 days"
          description: "In {{ $value | humanizeDuration }}"
          remedy: "renew it; see docs/operations/maintenance.md#renew-certificates"

      - alert: HonuaCertificateExpiry
        expr: |
          min by (job, instance, file) (honua_tls_certificate_expiry_timestamp_seconds) - time() < 2 * 86400
          unless on (job, instance, file)
          honua_tls_certificate_expiry_timestamp_seconds - time() > honua_tls_certificate_lifetime_seconds / 10
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "Certificate {{ $labels.file }} of {{ $labels.instance }} has expired, or expires in less than two days"
          description: "In {{ $value | humanizeDuration }}; after that, clients and nodes cannot connect to this node"
          remedy: "renew it now; see docs/operations/maintenance.md#renew-certificates"

      - alert: HonuaDiskFilling
        expr: min by (job, instance, directory) (honua_disk_free_bytes / honua_disk_size_bytes) < 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} ({{ $labels.directory }}) has less than 15 % free"
          description: "{{ $value | humanizePercentage }} free"
          remedy: "free disk space before the Raft log fills the disk; see docs/operations/troubleshooting.md#the-disk-is-full"

      - alert: HonuaDiskFull
        expr: min by (job, instance, directory) (honua_disk_free_bytes / honua_disk_size_bytes) < 0.05
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} ({{ $labels.directory }}) has less than 5 % free"
          description: "{{ $value | humanizePercentage }} free; a node that cannot write takes no part in the cluster"
          remedy: "free disk space now; see docs/operations/troubleshooting.md#the-disk-is-full"

      - alert: HonuaNotificationsStuck
        expr: max by (job, target) (honua_notification_lag_seconds) > 15 * 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Messages do not reach {{ $labels.target }}"
          description: "The oldest has waited for {{ $value | humanizeDuration }}"
          remedy: "honua notification list says why; honua notification test {{ $labels.target }} tries it"

      - alert: HonuaNotificationsRefused
        expr: max by (job, target) (increase(honua_notifications_total{result=~"refused|dropped"}[1h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "Messages for {{ $labels.target }} are set aside or dropped"
          description: "{{ $value | humanize }} in the last hour"
          remedy: "honua notification list says why; after the fix, run honua notification retry {{ $labels.target }}"

      - alert: HonuaBackupFailed
        expr: sum by (job, instance) (increase(honua_backup_attempts_total{result="failed"}[15m])) > 2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Scheduled backups of {{ $labels.instance }} fail"
          description: "{{ $value | humanize }} attempts failed in the last 15 minutes"
          remedy: "honua cluster status says why: the directory, its disk, or no quorum"

      # A new cluster takes its first backup after its first deployment.
      - alert: HonuaBackupOverdue
        expr: |-
          time() - max by (job, instance) (honua_backup_last_success_timestamp_seconds) > 2 * max by (job, instance) (honua_backup_interval_seconds)
            unless on (job) max by (job) (honua_gitops_active_activation_index) == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "The newest backup of {{ $labels.instance }} is older than two intervals"
          description: "It is {{ $value | humanizeDuration }} old"
          remedy: "honua cluster status shows the cause; until it is fixed, run honua cluster snapshot save FILE"

      - alert: HonuaReadersQueued
        expr: max by (job, instance) (rate(honua_ogc_queued_seconds_total[5m]) > 20 or rate(honua_ogc_refused_requests_total[5m]) > 0.1)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has more readers than it can serve"
          description: "More than 20 requests are waiting on average, or requests get 503"
          remedy: "add a read replica; if the CPUs of the node are not busy, capture the slow tables"
