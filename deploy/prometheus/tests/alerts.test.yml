# Each alert has a test in which it fires, and one in which it does not.
rule_files: [../honua.rules.yml]
evaluation_interval: 1m

tests:
  - name: GitOpsReconciliationFailed fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliations_failure{job="honua",instance="node1:5000",environment="production"}', values: '0+1x30'}
      - {series: 'honua_gitops_reconciliations_failure{job="honua",instance="node2:5000",environment="production"}', values: '0+1x30'}
      - {series: 'honua_gitops_reconciliations_failure{job="honua",instance="node3:5000",environment="production"}', values: '0+1x30'}
    alert_rule_test:
      - alertname: GitOpsReconciliationFailed
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'GitOps reconciliation failing repeatedly'
              description: '5 reconciliation failures in the last 5 minutes in environment production'
              remedy: 'honua deployment list -e production; honua deployment show ID says why'

  - name: the runbook's counters fire under the names that they have over OTLP
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliations_failure_total{job="c1/honua",instance="node1",environment="production"}', values: '0+1x30'}
      - {series: 'honua_gitops_approval_timeout_total{job="c1/honua",instance="node1",environment="production"}', values: '0x5 1x25'}
    alert_rule_test:
      - alertname: GitOpsReconciliationFailed
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'c1/honua', environment: 'production'}
            exp_annotations:
              summary: 'GitOps reconciliation failing repeatedly'
              description: '5 reconciliation failures in the last 5 minutes in environment production'
              remedy: 'honua deployment list -e production; honua deployment show ID says why'
      - alertname: GitOpsApprovalTimeout
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'c1/honua', environment: 'production'}
            exp_annotations:
              summary: 'Deployment approval timed out'
              description: 'A deployment approval has timed out in environment production'
              remedy: 'honua deployment retry ID asks for approval again'

  - name: GitOpsReconciliationFailed does not fire, one failure is told by the deployment itself
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliations_failure{job="honua",instance="node1:5000",environment="production"}', values: '0x10 1x20'}
      - {series: 'honua_gitops_reconciliations_failure{job="honua",instance="node2:5000",environment="production"}', values: '0x10 1x20'}
      - {series: 'honua_gitops_reconciliations_failure{job="honua",instance="node3:5000",environment="production"}', values: '0x10 1x20'}
    alert_rule_test:
      - alertname: GitOpsReconciliationFailed
        eval_time: 15m
        exp_alerts: []

  - name: GitOpsReconciliationStalled fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliations_total{job="honua",instance="node1:5000",environment="production"}', values: '0+2x10 20x40'}
      - {series: 'honua_gitops_reconciliations_total{job="honua",instance="node2:5000",environment="production"}', values: '0+2x10 20x40'}
      - {series: 'honua_gitops_reconciliations_total{job="honua",instance="node3:5000",environment="production"}', values: '0+2x10 20x40'}
    alert_rule_test:
      - alertname: GitOpsReconciliationStalled
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'GitOps reconciliation has stalled'
              description: 'No reconciliation attempts in the last 10 minutes in environment production'
              remedy: 'honua status: is there a leader, and can it read the repository?'

  - name: GitOpsReconciliationStalled does not fire, polls that find nothing count
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliations_total{job="honua",instance="node1:5000",environment="production"}', values: '0+2x60'}
      - {series: 'honua_gitops_reconciliations_total{job="honua",instance="node2:5000",environment="production"}', values: '0+2x60'}
      - {series: 'honua_gitops_reconciliations_total{job="honua",instance="node3:5000",environment="production"}', values: '0+2x60'}
    alert_rule_test:
      - alertname: GitOpsReconciliationStalled
        eval_time: 35m
        exp_alerts: []

  - name: GitOpsReconciliationSlow fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="1"}', values: '0+0x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="1"}', values: '0+0x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="1"}', values: '0+0x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="60"}', values: '0+0x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="60"}', values: '0+0x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="60"}', values: '0+0x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="120"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="120"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="120"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="+Inf"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="+Inf"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="+Inf"}', values: '0+1x40'}
    alert_rule_test:
      - alertname: GitOpsReconciliationSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'GitOps reconciliation is slow'
              description: '95th percentile reconciliation duration is 117s in environment production'
              remedy: 'honua deployment show ID shows which node took how long to stage'

  - name: GitOpsReconciliationSlow does not fire, deployments that take a second
    interval: 1m
    input_series:
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="1"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="1"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="1"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="60"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="60"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="60"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="120"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="120"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="120"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node1:5000",environment="production",status="success",le="+Inf"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node2:5000",environment="production",status="success",le="+Inf"}', values: '0+1x40'}
      - {series: 'honua_gitops_reconciliation_duration_bucket{job="honua",instance="node3:5000",environment="production",status="success",le="+Inf"}', values: '0+1x40'}
    alert_rule_test:
      - alertname: GitOpsReconciliationSlow
        eval_time: 30m
        exp_alerts: []

  - name: GitOpsDeploymentPending fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node1:5000",environment="production"}', values: '4x40'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node2:5000",environment="production"}', values: '4x40'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node3:5000",environment="production"}', values: '4x40'}
    alert_rule_test:
      - alertname: GitOpsDeploymentPending
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'Multiple deployments pending'
              description: '4 deployments are in pending state in environment production'
              remedy: 'honua environment show production shows the deployment window, pause or running deployment that blocks them'

  - name: GitOpsDeploymentPending does not fire, three are no crowd, and four that are gone in time neither
    interval: 1m
    input_series:
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node1:5000",environment="production"}', values: '3x20 4x10 0x10'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node2:5000",environment="production"}', values: '3x20 4x10 0x10'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node3:5000",environment="production"}', values: '3x20 4x10 0x10'}
    alert_rule_test:
      - alertname: GitOpsDeploymentPending
        eval_time: 40m
        exp_alerts: []

  - name: GitOpsApprovalTimeout fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_approval_timeout{job="honua",instance="node1:5000",environment="production"}', values: '1x5 2x40'}
      - {series: 'honua_gitops_approval_timeout{job="honua",instance="node2:5000",environment="production"}', values: '1x5 2x40'}
      - {series: 'honua_gitops_approval_timeout{job="honua",instance="node3:5000",environment="production"}', values: '1x5 2x40'}
    alert_rule_test:
      - alertname: GitOpsApprovalTimeout
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'Deployment approval timed out'
              description: 'A deployment approval has timed out in environment production'
              remedy: 'honua deployment retry ID asks for approval again'

  - name: GitOpsApprovalTimeout does not fire, timeouts of long ago
    interval: 1m
    input_series:
      - {series: 'honua_gitops_approval_timeout{job="honua",instance="node1:5000",environment="production"}', values: '7x200'}
      - {series: 'honua_gitops_approval_timeout{job="honua",instance="node2:5000",environment="production"}', values: '7x200'}
      - {series: 'honua_gitops_approval_timeout{job="honua",instance="node3:5000",environment="production"}', values: '7x200'}
    alert_rule_test:
      - alertname: GitOpsApprovalTimeout
        eval_time: 150m
        exp_alerts: []

  - name: GitOpsApprovalWaiting fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_oldest_pending_approval_age_seconds{job="honua",instance="node1:5000",environment="production"}', values: '14000+60x30'}
      - {series: 'honua_gitops_oldest_pending_approval_age_seconds{job="honua",instance="node2:5000",environment="production"}', values: '14000+60x30'}
      - {series: 'honua_gitops_oldest_pending_approval_age_seconds{job="honua",instance="node3:5000",environment="production"}', values: '14000+60x30'}
    alert_rule_test:
      - alertname: GitOpsApprovalWaiting
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'A deployment waits for approval for more than four hours'
              description: 'In environment production since 4h 13m 20s'
              remedy: 'honua deployment plan -e production; then approve or reject it'

  - name: GitOpsApprovalWaiting does not fire, an approval that is two hours old
    interval: 1m
    input_series:
      - {series: 'honua_gitops_oldest_pending_approval_age_seconds{job="honua",instance="node1:5000",environment="production"}', values: '0+60x120'}
      - {series: 'honua_gitops_oldest_pending_approval_age_seconds{job="honua",instance="node2:5000",environment="production"}', values: '0+60x120'}
      - {series: 'honua_gitops_oldest_pending_approval_age_seconds{job="honua",instance="node3:5000",environment="production"}', values: '0+60x120'}
    alert_rule_test:
      - alertname: GitOpsApprovalWaiting
        eval_time: 120m
        exp_alerts: []

  - name: HonuaNodeDown fires
    interval: 1m
    input_series:
      - {series: 'up{job="honua",instance="node1:5000"}', values: '1x5 0x10'}
    alert_rule_test:
      - alertname: HonuaNodeDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'Honua node node1:5000 does not answer'
              description: 'Prometheus has not been able to scrape it for two minutes'
              remedy: 'read the node''s log; see docs/operations/troubleshooting.md#a-node-is-down'

  - name: HonuaNodeDown does not fire, one scrape that failed, and a machine of somebody else
    interval: 1m
    input_series:
      - {series: 'up{job="honua",instance="node1:5000"}', values: '1x5 0 1x10'}
      - {series: 'up{job="other",instance="x"}', values: '0x20'}
    alert_rule_test:
      - alertname: HonuaNodeDown
        eval_time: 10m
        exp_alerts: []

  - name: HonuaNotScraped fires
    interval: 1m
    input_series:
      - {series: 'up{job="other",instance="x"}', values: '1x20'}
    alert_rule_test:
      - alertname: HonuaNotScraped
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'critical'}
            exp_annotations:
              summary: 'No Honua node is scraped at all'
              description: 'No other alert can fire, because there are no metrics from any Honua node'
              remedy: 'check the scrape configuration, and whether any node runs'

  - name: HonuaNotScraped does not fire
    interval: 1m
    input_series:
      - {series: 'honua_build_info{job="honua",instance="node1:5000",version="v1"}', values: '1x20'}
      - {series: 'honua_build_info{job="honua",instance="node2:5000",version="v1"}', values: '1x20'}
      - {series: 'honua_build_info{job="honua",instance="node3:5000",version="v1"}', values: '1x20'}
    alert_rule_test:
      - alertname: HonuaNotScraped
        eval_time: 10m
        exp_alerts: []

  - name: HonuaClusterDown fires beside a healthy cluster, for as long as the nodes refuse connections
    interval: 1m
    input_series:
      - {series: 'up{job="honua",instance="node1:5000"}', values: '1x5 0x1495'}
      - {series: 'honua_build_info{job="honua",instance="node1:5000"}', values: '1x5 stale'}
      - {series: 'up{job="honua-staging",instance="node4:5000"}', values: '1x1500'}
      - {series: 'honua_build_info{job="honua-staging",instance="node4:5000"}', values: '1x1500'}
    alert_rule_test:
      - alertname: HonuaClusterDown
        eval_time: 10m
        exp_alerts: &clusterDown
          - exp_labels: {severity: 'critical', job: 'honua'}
            exp_annotations:
              summary: 'No node of the cluster honua responds'
              description: 'Readers probably get nothing, and no other alert of this cluster can fire'
              remedy: 'check whether any node runs; after you uninstall a cluster, silence this alert for a day'
      - {alertname: HonuaClusterDown, eval_time: 25h, exp_alerts: *clusterDown}

  - name: HonuaClusterDown fires for a day if the pods are gone
    interval: 1m
    input_series:
      - {series: 'up{job="honua",instance="node1:5000"}', values: '1x5 stale'}
      - {series: 'honua_build_info{job="honua",instance="node1:5000"}', values: '1x5 stale'}
      - {series: 'up{job="honua-staging",instance="node4:5000"}', values: '1x1500'}
      - {series: 'honua_build_info{job="honua-staging",instance="node4:5000"}', values: '1x1500'}
    alert_rule_test:
      - {alertname: HonuaClusterDown, eval_time: 10m, exp_alerts: *clusterDown}
      - {alertname: HonuaClusterDown, eval_time: 23h, exp_alerts: *clusterDown}
      - {alertname: HonuaClusterDown, eval_time: 25h, exp_alerts: []}

  - name: HonuaClusterDown does not fire while one node responds
    interval: 1m
    input_series:
      - {series: 'up{job="honua",instance="node1:5000"}', values: '1x5 0x15'}
      - {series: 'honua_build_info{job="honua",instance="node1:5000"}', values: '1x5 stale'}
      - {series: 'up{job="honua",instance="node2:5000"}', values: '1x20'}
      - {series: 'honua_build_info{job="honua",instance="node2:5000"}', values: '1x20'}
    alert_rule_test:
      - {alertname: HonuaClusterDown, eval_time: 15m, exp_alerts: []}

  - name: HonuaNoSpareVoter fires
    interval: 1m
    input_series:
      - {series: 'honua_raft_failure_tolerance{job="honua",instance="node1:5000"}', values: '1x5 0x15'}
      - {series: 'honua_raft_voters{job="honua",instance="node1:5000"}', values: '3x20'}
    alert_rule_test:
      - alertname: HonuaNoSpareVoter
        eval_time: 18m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua'}
            exp_annotations:
              summary: 'The cluster honua cannot lose another voter'
              description: 'One more failure, drain or restart would stop deployments and rollbacks'
              remedy: 'honua cluster status names the missing voters; run honua cluster ok-to-stop before any maintenance'

  - name: HonuaNoSpareVoter does not fire during a rolling restart, nor for a single server
    interval: 1m
    input_series:
      - {series: 'honua_raft_failure_tolerance{job="honua",instance="node1:5000"}', values: '1x10 0x5 1x5'}
      - {series: 'honua_raft_voters{job="honua",instance="node1:5000"}', values: '3x20'}
      - {series: 'honua_raft_failure_tolerance{job="honua-staging",instance="node4:5000"}', values: '0x20'}
      - {series: 'honua_raft_voters{job="honua-staging",instance="node4:5000"}', values: '1x20'}
    alert_rule_test:
      - {alertname: HonuaNoSpareVoter, eval_time: 16m, exp_alerts: []}

  - name: HonuaQuorumLost fires
    interval: 1m
    input_series:
      - {series: 'honua_raft_has_quorum{job="honua",instance="node1:5000"}', values: '1x5 0x10'}
      - {series: 'honua_raft_has_quorum{job="honua",instance="node2:5000"}', values: '1x5 0x10'}
      - {series: 'honua_raft_has_quorum{job="honua",instance="node3:5000"}', values: '1x5 0x10'}
    alert_rule_test:
      - alertname: HonuaQuorumLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua'}
            exp_annotations:
              summary: 'The cluster honua has no quorum'
              description: 'Nothing can be deployed or decided; the nodes serve what they have'
              remedy: 'start nodes until a majority of the voters reach each other; see docs/operations/troubleshooting.md#no-leader'

  - name: HonuaQuorumLost does not fire, one node that is cut off
    interval: 1m
    input_series:
      - {series: 'honua_raft_has_quorum{job="honua",instance="node1:5000"}', values: '0x20'}
      - {series: 'honua_raft_has_quorum{job="honua",instance="node2:5000"}', values: '1x20'}
    alert_rule_test:
      - alertname: HonuaQuorumLost
        eval_time: 10m
        exp_alerts: []

  - name: HonuaNoLeader fires
    interval: 1m
    input_series:
      - {series: 'honua_raft_has_leader{job="honua",instance="node1:5000"}', values: '1x5 0x10'}
    alert_rule_test:
      - alertname: HonuaNoLeader
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'Honua node node1:5000 knows no leader'
              description: 'It is partitioned from the other nodes, or the cluster has no leader'
              remedy: 'honua cluster status --stale on that node; check ports 7701 and 7702 to the others'

  - name: HonuaNoLeader does not fire, an election
    interval: 1m
    input_series:
      - {series: 'honua_raft_has_leader{job="honua",instance="node1:5000"}', values: '1x5 0 1x10'}
      - {series: 'honua_raft_has_leader{job="honua",instance="node2:5000"}', values: '1x5 0 1x10'}
      - {series: 'honua_raft_has_leader{job="honua",instance="node3:5000"}', values: '1x5 0 1x10'}
    alert_rule_test:
      - alertname: HonuaNoLeader
        eval_time: 10m
        exp_alerts: []

  - name: HonuaLeaderFlapping fires
    interval: 1m
    input_series:
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node1:5000",cause="silent"}', values: '3+1x40'}
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node2:5000",cause="silent"}', values: '3+1x40'}
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node3:5000",cause="silent"}', values: '3+1x40'}
    alert_rule_test:
      - alertname: HonuaLeaderFlapping
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua'}
            exp_annotations:
              summary: 'The cluster honua has frequent leader elections'
              description: '15 unplanned changes of leader in 15 minutes'
              remedy: 'honua cluster status lists the cause of each change'

  - name: HonuaLeaderFlapping does not fire, rolling restarts and one crash
    interval: 1m
    input_series:
      - {series: 'honua_raft_term{job="honua",instance="node1:5000"}', values: '3+3x40'}
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node1:5000",cause="shutdown"}', values: '0+1x40'}
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node1:5000",cause="transfer"}', values: '0+1x40'}
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node1:5000",cause="unknown"}', values: '0+1x40'}
      - {series: 'honua_raft_leader_changes_total{job="honua",instance="node1:5000",cause="exited"}', values: '0x10 1x30'}
    alert_rule_test:
      - alertname: HonuaLeaderFlapping
        eval_time: 20m
        exp_alerts: []

  - name: HonuaNodeHalted fires
    interval: 1m
    input_series:
      - {series: 'honua_raft_halted{job="honua",instance="node1:5000"}', values: '0x5 1x5'}
    alert_rule_test:
      - alertname: HonuaNodeHalted
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'Honua node node1:5000 has halted'
              description: 'It cannot safely apply a log entry or read a file'
              remedy: 'its log names the cause; see docs/operations/troubleshooting.md#a-node-exits-or-reports-corruption'

  - name: HonuaNodeHalted does not fire
    interval: 1m
    input_series:
      - {series: 'honua_raft_halted{job="honua",instance="node1:5000"}', values: '0x10'}
      - {series: 'honua_raft_halted{job="honua",instance="node2:5000"}', values: '0x10'}
      - {series: 'honua_raft_halted{job="honua",instance="node3:5000"}', values: '0x10'}
    alert_rule_test:
      - alertname: HonuaNodeHalted
        eval_time: 7m
        exp_alerts: []

  - name: HonuaNodeBehind fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node1:5000",environment="production"}', values: '7x5 9x20'}
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node2:5000",environment="production"}', values: '7x5 9x20'}
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node3:5000",environment="production"}', values: '7x5 9x20'}
      - {series: 'honua_gitops_served_activation_index{job="honua",instance="node1:5000",environment="production",node="node1"}', values: '7x25'}
    alert_rule_test:
      - alertname: HonuaNodeBehind
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production', node: 'node1'}
            exp_annotations:
              summary: 'Node node1 serves an earlier configuration of production'
              description: 'It is 2 activations behind'
              remedy: 'honua environment drift production; the node''s log says what holds it back'

  - name: HonuaNodeBehind does not fire, a node that catches up in two minutes
    interval: 1m
    input_series:
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node1:5000",environment="production"}', values: '7x5 9x20'}
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node2:5000",environment="production"}', values: '7x5 9x20'}
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node3:5000",environment="production"}', values: '7x5 9x20'}
      - {series: 'honua_gitops_served_activation_index{job="honua",instance="node1:5000",environment="production",node="node1"}', values: '7x7 9x20'}
    alert_rule_test:
      - alertname: HonuaNodeBehind
        eval_time: 20m
        exp_alerts: []

  - name: HonuaCommitSlow fires
    interval: 1m
    input_series:
      - {series: 'honua_raft_commit_duration_seconds_bucket{job="honua",instance="node1:5000",le="1"}', values: '0+1x60'}
      - {series: 'honua_raft_commit_duration_seconds_bucket{job="honua",instance="node1:5000",le="2.5"}', values: '0+2x60'}
      - {series: 'honua_raft_commit_duration_seconds_bucket{job="honua",instance="node1:5000",le="+Inf"}', values: '0+2x60'}
    alert_rule_test:
      - alertname: HonuaCommitSlow
        eval_time: 40m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua'}
            exp_annotations:
              summary: 'The cluster honua has a high Raft commit latency'
              description: '99th percentile of a commit is 2.47s'
              remedy: 'the leader''s disk (honua_raft_log_write_duration_seconds), or the network between the nodes'

  - name: HonuaCommitSlow does not fire, one commit of a thousand
    interval: 1m
    input_series:
      - {series: 'honua_raft_commit_duration_seconds_bucket{job="honua",instance="node1:5000",le="1"}', values: '0+1000x60'}
      - {series: 'honua_raft_commit_duration_seconds_bucket{job="honua",instance="node1:5000",le="2.5"}', values: '0+1001x60'}
      - {series: 'honua_raft_commit_duration_seconds_bucket{job="honua",instance="node1:5000",le="+Inf"}', values: '0+1001x60'}
    alert_rule_test:
      - alertname: HonuaCommitSlow
        eval_time: 40m
        exp_alerts: []

  - name: HonuaDrift fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_drift{job="honua",instance="node1:5000",environment="production",node="node1"}', values: '0x5 1x20'}
    alert_rule_test:
      - alertname: HonuaDrift
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production', node: 'node1'}
            exp_annotations:
              summary: 'A layer of production is broken on node1'
              description: 'A data source does not answer as it did when the configuration was staged'
              remedy: 'honua environment drift production names the layer'

  - name: HonuaDrift does not fire, a database that restarts
    interval: 1m
    input_series:
      - {series: 'honua_gitops_drift{job="honua",instance="node1:5000",environment="production",node="node1"}', values: '0x5 1x3 0x20'}
    alert_rule_test:
      - alertname: HonuaDrift
        eval_time: 15m
        exp_alerts: []

  - name: HonuaRowFindings fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_row_findings{job="honua",instance="node1:5000",environment="production",code="layer_empty"}', values: '0x5 2x20'}
      - {series: 'honua_gitops_row_findings{job="honua",instance="node2:5000",environment="production",code="layer_empty"}', values: '0x5 2x20'}
    alert_rule_test:
      - alertname: HonuaRowFindings
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production', code: 'layer_empty'}
            exp_annotations:
              summary: 'Database rows of production need attention: layer_empty'
              description: 'A layer is empty, fails a check, or publishes a new column'
              remedy: 'honua environment drift production names the layer'

  - name: HonuaRowFindings does not fire, the finding has cleared
    interval: 1m
    input_series:
      - {series: 'honua_gitops_row_findings{job="honua",instance="node1:5000",environment="production",code="layer_empty"}', values: '1x5 0x20'}
    alert_rule_test:
      - alertname: HonuaRowFindings
        eval_time: 10m
        exp_alerts: []

  - name: HonuaCaptureHeld fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_capture_approval_age_seconds{job="honua",instance="node1:5000",environment="production",table="gis:roads"}', values: '14000+60x30'}
      - {series: 'honua_gitops_capture_approval_age_seconds{job="honua",instance="node2:5000",environment="production",table="gis:roads"}', values: '14000+60x30'}
    alert_rule_test:
      - alertname: HonuaCaptureHeld
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production', table: 'gis:roads'}
            exp_annotations:
              summary: 'New rows of gis:roads have been awaiting approval for more than four hours'
              description: 'Readers of production still get the earlier rows, including deleted ones'
              remedy: 'honua capture list -e production; then approve or reject the capture'

  - name: HonuaCaptureHeld does not fire, a capture that is two hours old
    interval: 1m
    input_series:
      - {series: 'honua_gitops_capture_approval_age_seconds{job="honua",instance="node1:5000",environment="production",table="gis:roads"}', values: '0+60x120'}
      - {series: 'honua_gitops_capture_approval_age_seconds{job="honua",instance="node2:5000",environment="production",table="gis:roads"}', values: '0+60x120'}
    alert_rule_test:
      - alertname: HonuaCaptureHeld
        eval_time: 120m
        exp_alerts: []

  - name: HonuaCaptureFailed fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_capture_failed{job="honua",instance="node1:5000",environment="production",table="gis:roads"}', values: '0x5 1x20'}
      - {series: 'honua_gitops_capture_failed{job="honua",instance="node2:5000",environment="production",table="gis:roads"}', values: '0x5 1x20'}
    alert_rule_test:
      - alertname: HonuaCaptureFailed
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production', table: 'gis:roads'}
            exp_annotations:
              summary: 'gis:roads cannot be captured'
              description: 'The table cannot be read, or its rows fail a check. Readers of production still get the earlier rows'
              remedy: 'honua capture list -e production names the cause'

  - name: HonuaCaptureFailed does not fire, the table was read again
    interval: 1m
    input_series:
      - {series: 'honua_gitops_capture_failed{job="honua",instance="node1:5000",environment="production",table="gis:roads"}', values: '1x5 0x20'}
      - {series: 'honua_gitops_capture_failed{job="honua",instance="node2:5000",environment="production",table="gis:roads"}', values: '1x5 0x20'}
    alert_rule_test:
      - alertname: HonuaCaptureFailed
        eval_time: 10m
        exp_alerts: []

  - name: HonuaEnvironmentUnhealthy fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_environment_health{job="honua",instance="node1:5000",environment="production",health="Unhealthy"}', values: '0x5 1x20'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node2:5000",environment="production",health="Unhealthy"}', values: '0x5 1x20'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node3:5000",environment="production",health="Unhealthy"}', values: '0x5 1x20'}
    alert_rule_test:
      - alertname: HonuaEnvironmentUnhealthy
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'Environment production is Unhealthy'
              description: 'The active version failed its verification, and was not rolled back'
              remedy: 'honua environment show production; then roll back or commit a correction'

  - name: HonuaEnvironmentUnhealthy does not fire, Degraded is told by others
    interval: 1m
    input_series:
      - {series: 'honua_gitops_environment_health{job="honua",instance="node1:5000",environment="production",health="Unhealthy"}', values: '0x25'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node2:5000",environment="production",health="Unhealthy"}', values: '0x25'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node3:5000",environment="production",health="Unhealthy"}', values: '0x25'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node1:5000",environment="production",health="Degraded"}', values: '1x25'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node2:5000",environment="production",health="Degraded"}', values: '1x25'}
      - {series: 'honua_gitops_environment_health{job="honua",instance="node3:5000",environment="production",health="Degraded"}', values: '1x25'}
    alert_rule_test:
      - alertname: HonuaEnvironmentUnhealthy
        eval_time: 10m
        exp_alerts: []

  - name: HonuaOutOfSync fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_out_of_sync{job="honua",instance="node1:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_out_of_sync{job="honua",instance="node2:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_out_of_sync{job="honua",instance="node3:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_paused{job="honua",instance="node1:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_paused{job="honua",instance="node2:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_paused{job="honua",instance="node3:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_awaiting_approval{job="honua",instance="node1:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_awaiting_approval{job="honua",instance="node2:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_awaiting_approval{job="honua",instance="node3:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node1:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node2:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node3:5000",environment="production"}', values: '0x60'}
    alert_rule_test:
      - alertname: HonuaOutOfSync
        eval_time: 45m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'Environment production does not serve the head of its branch'
              description: 'No deployment is pending: the newest commit failed, or is set aside'
              remedy: 'honua status names the reason; commit a correction'

  - name: HonuaOutOfSync does not fire, what waits for approval is no drift
    interval: 1m
    input_series:
      - {series: 'honua_gitops_out_of_sync{job="honua",instance="node1:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_out_of_sync{job="honua",instance="node2:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_out_of_sync{job="honua",instance="node3:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_paused{job="honua",instance="node1:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_paused{job="honua",instance="node2:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_paused{job="honua",instance="node3:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_awaiting_approval{job="honua",instance="node1:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_deployments_awaiting_approval{job="honua",instance="node2:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_deployments_awaiting_approval{job="honua",instance="node3:5000",environment="production"}', values: '1x60'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node1:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node2:5000",environment="production"}', values: '0x60'}
      - {series: 'honua_gitops_deployments_pending{job="honua",instance="node3:5000",environment="production"}', values: '0x60'}
    alert_rule_test:
      - alertname: HonuaOutOfSync
        eval_time: 45m
        exp_alerts: []

  - name: HonuaGitErrors fires
    interval: 1m
    input_series:
      # Polls back off, so the failures become rare while the fault lasts.
      - {series: 'honua_git_errors_total{job="honua",instance="node1:5000",branch="main",code="git_auth",operation="poll"}', values: '1 2 3x3 4x5 5x5 6x5 7x5'}
      - {series: 'honua_gitops_poll_failing{job="honua",instance="node1:5000",environment="production",branch="main",code="git_auth"}', values: '1x40'}
    alert_rule_test:
      - alertname: HonuaGitErrors
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', branch: 'main', code: 'git_auth'}
            exp_annotations:
              summary: 'Reading branch main fails: git_auth'
              description: 'No new commit can be deployed; the nodes serve what they have'
              remedy: 'docs/reference/codes.md has an entry for git_auth'

  - name: HonuaGitErrors does not fire, the fault has ended
    interval: 1m
    input_series:
      - {series: 'honua_gitops_poll_failing{job="honua",instance="node1:5000",environment="production",branch="main",code="git_auth"}', values: '1x23 stale'}
    alert_rule_test:
      - alertname: HonuaGitErrors
        eval_time: 25m
        exp_alerts: []

  - name: HonuaCertificateExpiresSoon fires
    interval: 1m
    input_series:
      - {series: 'honua_tls_certificate_expiry_timestamp_seconds{job="honua",instance="node1:5000",file="/etc/honua/node.pem"}', values: '864000x30'}
    alert_rule_test:
      - alertname: HonuaCertificateExpiresSoon
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node1:5000', file: '/etc/honua/node.pem'}
            exp_annotations:
              summary: 'Certificate /etc/honua/node.pem of node1:5000 expires in less than 14 days'
              description: 'In 9d 23h 40m 0s'
              remedy: 'renew it; see docs/operations/maintenance.md#renew-certificates'

  - name: HonuaCertificateExpiresSoon does not fire, thirty days are left
    interval: 1m
    input_series:
      - {series: 'honua_tls_certificate_expiry_timestamp_seconds{job="honua",instance="node1:5000",file="/etc/honua/node.pem"}', values: '2592000x30'}
    alert_rule_test:
      - alertname: HonuaCertificateExpiresSoon
        eval_time: 20m
        exp_alerts: []

  - name: HonuaCertificateExpiry fires
    interval: 1m
    input_series:
      - {series: 'honua_tls_certificate_expiry_timestamp_seconds{job="honua",instance="node1:5000",file="/etc/honua/node.pem"}', values: '86400x30'}
    alert_rule_test:
      - alertname: HonuaCertificateExpiry
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', instance: 'node1:5000', file: '/etc/honua/node.pem'}
            exp_annotations:
              summary: 'Certificate /etc/honua/node.pem of node1:5000 has expired, or expires in less than two days'
              description: 'In 23h 40m 0s; after that, clients and nodes cannot connect to this node'
              remedy: 'renew it now; see docs/operations/maintenance.md#renew-certificates'

  - name: "HonuaCertificateExpiry does not fire, ten days are left: a warning"
    interval: 1m
    input_series:
      - {series: 'honua_tls_certificate_expiry_timestamp_seconds{job="honua",instance="node1:5000",file="/etc/honua/node.pem"}', values: '864000x30'}
    alert_rule_test:
      - alertname: HonuaCertificateExpiry
        eval_time: 20m
        exp_alerts: []

  - name: the alerts for a certificate of one day wait for its last quarter and its last tenth
    interval: 1m
    input_series:
      - {series: 'honua_tls_certificate_expiry_timestamp_seconds{job="honua",instance="node1:5000",file="/etc/honua/node.pem"}', values: '86400x1400'}
      - {series: 'honua_tls_certificate_lifetime_seconds{job="honua",instance="node1:5000",file="/etc/honua/node.pem"}', values: '86400x1400'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname=~"HonuaCertificate.*"})', eval_time: 17h, exp_samples: []}
      - {expr: 'count(ALERTS{alertname=~"HonuaCertificate.*"})', eval_time: 21h, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname=~"HonuaCertificate.*"})', eval_time: 22h, exp_samples: [{labels: '{}', value: 2}]}

  - name: HonuaDiskFilling fires
    interval: 1m
    input_series:
      - {series: 'honua_disk_free_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '10x60'}
      - {series: 'honua_disk_size_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '100x60'}
    alert_rule_test:
      - alertname: HonuaDiskFilling
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node1:5000', directory: 'cluster'}
            exp_annotations:
              summary: 'The disk of node1:5000 (cluster) has less than 15 % free'
              description: '10% free'
              remedy: 'free disk space before the Raft log fills the disk; see docs/operations/troubleshooting.md#the-disk-is-full'

  - name: HonuaDiskFilling does not fire
    interval: 1m
    input_series:
      - {series: 'honua_disk_free_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '40x60'}
      - {series: 'honua_disk_size_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '100x60'}
    alert_rule_test:
      - alertname: HonuaDiskFilling
        eval_time: 20m
        exp_alerts: []

  - name: HonuaDiskFull fires
    interval: 1m
    input_series:
      - {series: 'honua_disk_free_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '2x60'}
      - {series: 'honua_disk_size_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '100x60'}
    alert_rule_test:
      - alertname: HonuaDiskFull
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', instance: 'node1:5000', directory: 'cluster'}
            exp_annotations:
              summary: 'The disk of node1:5000 (cluster) has less than 5 % free'
              description: '2% free; a node that cannot write takes no part in the cluster'
              remedy: 'free disk space now; see docs/operations/troubleshooting.md#the-disk-is-full'

  - name: HonuaDiskFull does not fire, a warning is enough
    interval: 1m
    input_series:
      - {series: 'honua_disk_free_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '10x60'}
      - {series: 'honua_disk_size_bytes{job="honua",instance="node1:5000",directory="cluster"}', values: '100x60'}
    alert_rule_test:
      - alertname: HonuaDiskFull
        eval_time: 20m
        exp_alerts: []

  - name: HonuaNotificationsStuck fires
    interval: 1m
    input_series:
      - {series: 'honua_notification_lag_seconds{job="honua",instance="node1:5000",target="chat"}', values: '0x5 0+60x40'}
      - {series: 'honua_notification_lag_seconds{job="honua",instance="node2:5000",target="chat"}', values: '0x5 0+60x40'}
    alert_rule_test:
      - alertname: HonuaNotificationsStuck
        eval_time: 36m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', target: 'chat'}
            exp_annotations:
              summary: 'Messages do not reach chat'
              description: 'The oldest has waited for 30m 0s'
              remedy: 'honua notification list says why; honua notification test chat tries it'

  - name: HonuaNotificationsStuck does not fire, a target that is away for ten minutes
    interval: 1m
    input_series:
      - {series: 'honua_notification_lag_seconds{job="honua",instance="node1:5000",target="chat"}', values: '0x5 0+60x10 0x30'}
    alert_rule_test:
      - alertname: HonuaNotificationsStuck
        eval_time: 30m
        exp_alerts: []

  - name: HonuaNotificationsRefused fires
    interval: 1m
    input_series:
      - {series: 'honua_notifications_total{job="honua",instance="node1:5000",target="chat",result="refused"}', values: '0x30 3x60'}
      - {series: 'honua_notifications_total{job="honua",instance="node2:5000",target="chat",result="refused"}', values: '0x30 3x60'}
    alert_rule_test:
      - alertname: HonuaNotificationsRefused
        eval_time: 60m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', target: 'chat'}
            exp_annotations:
              summary: 'Messages for chat are set aside or dropped'
              description: '3 in the last hour'
              remedy: 'honua notification list says why; after the fix, run honua notification retry chat'

  - name: HonuaNotificationsRefused does not fire, messages arrive or are skipped
    interval: 1m
    input_series:
      - {series: 'honua_notifications_total{job="honua",instance="node1:5000",target="chat",result="delivered"}', values: '0+1x60'}
      - {series: 'honua_notifications_total{job="honua",instance="node1:5000",target="chat",result="skipped"}', values: '0+1x60'}
      - {series: 'honua_notifications_total{job="honua",instance="node1:5000",target="chat",result="refused"}', values: '3x60'}
    alert_rule_test:
      - alertname: HonuaNotificationsRefused
        eval_time: 60m
        exp_alerts: []

  - name: HonuaBackupFailed fires
    interval: 1m
    input_series:
      - {series: 'honua_backup_attempts_total{job="honua",instance="node1:5000",result="failed"}', values: '0+1x60'}
    alert_rule_test:
      - alertname: HonuaBackupFailed
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'Scheduled backups of node1:5000 fail'
              description: '15 attempts failed in the last 15 minutes'
              remedy: 'honua cluster status says why: the directory, its disk, or no quorum'

  - name: HonuaBackupFailed does not fire for one attempt without a quorum, nor for those that succeed
    interval: 1m
    input_series:
      - {series: 'honua_backup_attempts_total{job="honua",instance="node1:5000",result="failed"}', values: '0x10 1x50'}
      - {series: 'honua_backup_attempts_total{job="honua",instance="node1:5000",result="saved"}', values: '0+1x60'}
    alert_rule_test:
      - alertname: HonuaBackupFailed
        eval_time: 20m
        exp_alerts: []

  - name: HonuaGateStuck fires once a test has been missing or failed for half an hour
    interval: 1m
    input_series:
      - {series: 'honua_gitops_gate_test_deployments{job="honua",instance="node1:5000",environment="production",test="smoke",state="missing"}', values: '1x19 stale'}
      - {series: 'honua_gitops_gate_test_deployments{job="honua",instance="node1:5000",environment="production",test="smoke",state="failed"}', values: '_x20 2x40'}
    alert_rule_test:
      - {alertname: HonuaGateStuck, eval_time: 25m, exp_alerts: []}
      - alertname: HonuaGateStuck
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', environment: 'production', test: 'smoke'}
            exp_annotations:
              summary: 'The test smoke stops deployments to production'
              description: 'It has failed, or has not reported in time'
              remedy: 'honua status names the layers; repair the CI job or the change, or approve the deployment'

  - name: HonuaGateStuck does not fire on a busy branch, where a test is always running
    interval: 1m
    input_series:
      - {series: 'honua_gitops_gate_test_deployments{job="honua",instance="node1:5000",environment="production",test="smoke",state="waiting"}', values: '2x120'}
    alert_rule_test:
      - {alertname: HonuaGateStuck, eval_time: 2h, exp_alerts: []}

  - name: HonuaBackupOverdue fires
    interval: 1m
    input_series:
      - {series: 'honua_backup_last_success_timestamp_seconds{job="honua",instance="node1:5000"}', values: '0x240'}
      - {series: 'honua_backup_interval_seconds{job="honua",instance="node1:5000"}', values: '3600x240'}
    alert_rule_test:
      - alertname: HonuaBackupOverdue
        eval_time: 3h
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'The newest backup of node1:5000 is older than two intervals'
              description: 'It is 3h 0m 0s old'
              remedy: 'honua cluster status shows the cause; until it is fixed, run honua cluster snapshot save FILE'

  - name: HonuaBackupOverdue does not fire before the first deployment
    interval: 1m
    input_series:
      - {series: 'honua_backup_last_success_timestamp_seconds{job="honua",instance="node1:5000"}', values: '0x240'}
      - {series: 'honua_backup_interval_seconds{job="honua",instance="node1:5000"}', values: '3600x240'}
      - {series: 'honua_gitops_active_activation_index{job="honua",instance="node1:5000",environment="production"}', values: '0x180 1x60'}
    alert_rule_test:
      - {alertname: HonuaBackupOverdue, eval_time: 3h, exp_alerts: []}
      - alertname: HonuaBackupOverdue
        eval_time: 4h
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'The newest backup of node1:5000 is older than two intervals'
              description: 'It is 4h 0m 0s old'
              remedy: 'honua cluster status shows the cause; until it is fixed, run honua cluster snapshot save FILE'

  - name: HonuaBackupOverdue does not fire while backups are made, nor where none are configured
    interval: 1m
    input_series:
      - {series: 'honua_backup_last_success_timestamp_seconds{job="honua",instance="node1:5000"}', values: '0x59 3600x59 7200x59 10800x59'}
      - {series: 'honua_backup_interval_seconds{job="honua",instance="node1:5000"}', values: '3600x240'}
      - {series: 'honua_build_info{job="honua",instance="node2:5000"}', values: '1x240'}
    alert_rule_test:
      - alertname: HonuaBackupOverdue
        eval_time: 200m
        exp_alerts: []

  - name: HonuaReadersQueued fires
    interval: 1m
    input_series:
      - {series: 'honua_ogc_queued_seconds_total{job="honua",instance="node1:5000"}', values: '0+3000x30'}
      - {series: 'honua_ogc_refused_requests_total{job="honua",instance="node2:5000"}', values: '0+60x30'}
    alert_rule_test:
      - alertname: HonuaReadersQueued
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node1:5000'}
            exp_annotations:
              summary: 'node1:5000 has more readers than it can serve'
              description: 'More than 20 requests are waiting on average, or requests get 503'
              remedy: 'add a read replica; if the CPUs of the node are not busy, capture the slow tables'
          - exp_labels: {severity: 'warning', job: 'honua', instance: 'node2:5000'}
            exp_annotations:
              summary: 'node2:5000 has more readers than it can serve'
              description: 'More than 20 requests are waiting on average, or requests get 503'
              remedy: 'add a read replica; if the CPUs of the node are not busy, capture the slow tables'

  - name: HonuaReadersQueued does not fire for a short queue or one burst
    interval: 1m
    input_series:
      - {series: 'honua_ogc_queued_seconds_total{job="honua",instance="node1:5000"}', values: '0+300x30'}
      - {series: 'honua_ogc_refused_requests_total{job="honua",instance="node1:5000"}', values: '0x16 500x13'}
    alert_rule_test:
      - alertname: HonuaReadersQueued
        eval_time: 20m
        exp_alerts: []

  - name: HonuaDecisionLost fires
    interval: 1m
    input_series:
      - {series: 'honua_gitops_decision_lost{job="honua",instance="node1:5000",environment="production"}', values: '0 1x5'}
    alert_rule_test:
      - alertname: HonuaDecisionLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: 'critical', job: 'honua', environment: 'production'}
            exp_annotations:
              summary: 'The cluster has lost a deployment or rollback of production'
              description: 'Readers may get a version that was withdrawn, and the environment is paused'
              remedy: 'honua status names the activation; repeat it, and run honua environment resume production'

  - name: HonuaDecisionLost does not fire, somebody has resumed
    interval: 1m
    input_series:
      - {series: 'honua_gitops_decision_lost{job="honua",instance="node1:5000",environment="production"}', values: '1 0x5'}
    alert_rule_test:
      - {alertname: HonuaDecisionLost, eval_time: 2m, exp_alerts: []}
