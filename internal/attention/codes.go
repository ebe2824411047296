package attention

// Codes of entries about the whole cluster. All codes are part of the API.
const (
	CodeNoCluster         = "no_cluster"
	CodeNoLeader          = "no_leader"
	CodeLeaderUnstable    = "leader_unstable"
	CodeTwoVoters         = "two_voters"
	CodeUpgradeUnfinished = "upgrade_unfinished"
	CodeFrozen            = "frozen"
	CodeNotification      = "notification_failed"
)

// Codes of entries about nodes.
const (
	CodeNodeStarting      = "node_starting"
	CodeNodeWaiting       = "node_waiting"
	CodeNodeDown          = "node_down"
	CodeNodeHalted        = "node_halted"
	CodeNodeDisk          = "node_disk"
	CodeNodeMemory        = "node_memory"
	CodeNodeBehind        = "node_behind"
	CodeNodeProblem       = "node_problem"
	CodeNodeWarning       = "node_warning"
	CodeStateDiffers      = "state_differs"
	CodeSettingsDiffer    = "settings_differ"
	CodeSettingsOverruled = "settings_overruled"
	CodeBackupFailed      = "backup_failed"
	CodeBackupOverdue     = "backup_overdue"
	CodeBackupSpace       = "backup_space"
)

// Codes of entries about environments.
const (
	CodeDegraded           = "degraded"
	CodeUnhealthy          = "unhealthy"
	CodeDataLost           = "data_lost"
	CodeDataWarning        = "data_warning"
	CodePollFailed         = "poll_failed"
	CodeKeptPrivate        = "kept_private"
	CodeUnlistedChanges    = "unlisted_changes"
	CodePaused             = "paused"
	CodeDeploymentFailed   = "deployment_failed"
	CodeGateClosed         = "gate_closed"
	CodeOnHold             = "on_hold"
	CodeRollbackFailed     = "rollback_failed"
	CodeRollbackTargetLost = "rollback_target_lost"
	CodePlanning           = "planning"
	CodeDataReexposed      = "data_reexposed"
	CodeRollbackAvailable  = "rollback_available"
)
