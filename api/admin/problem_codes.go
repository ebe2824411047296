package admin

import "github.com/honua-io/honua-gitops/fsm"

// Codes of the refusals that only the API makes. Clients decide by them, so a code never changes its spelling.
const (
	// codeInvalidRequest means that fields of the request are invalid.
	codeInvalidRequest fsm.Code = "invalid_request"
	// codeIdentityMismatch means that the request names another identity than the caller's.
	codeIdentityMismatch fsm.Code = "identity_mismatch"
	// codeDiskHangs means that the node's disk does not respond.
	codeDiskHangs fsm.Code = "disk_hangs"
	// codeAuditCut means that the requested audit records are no longer in the state.
	codeAuditCut fsm.Code = "audit_cut"
	// codeAuditAhead means that the requested audit records do not exist yet.
	codeAuditAhead fsm.Code = "audit_ahead"
	// codeTokenAhead means that the resume token is ahead of this node's state.
	codeTokenAhead fsm.Code = "token_ahead"
	// codeTokenTooOld means that the events after the resume token were deleted.
	codeTokenTooOld fsm.Code = "token_too_old"
	// codeHistoryChanged means that the resume token is from before a restore or a recovery.
	codeHistoryChanged fsm.Code = "history_changed"
	// codeTooManyWatches means that the caller or the node has as many watches as it may.
	codeTooManyWatches fsm.Code = "too_many_watches"
	// codeTooManySyncs means that the caller has lifted holds too often.
	codeTooManySyncs fsm.Code = "too_many_syncs"
	// codeNoDeployment means that the environment has no deployment yet.
	codeNoDeployment fsm.Code = "no_deployment"
	// codeUnknownDataSource means that the version has no such data source.
	codeUnknownDataSource fsm.Code = "unknown_data_source"
	// codeUnknownRollback means that there is no such rollback.
	codeUnknownRollback fsm.Code = "unknown_rollback"
	// codeLayerUnchanged means that a refusal names a layer which the refused version does not change.
	codeLayerUnchanged fsm.Code = "layer_unchanged"
	// codeUnknownTest means that no gate expects the test.
	codeUnknownTest fsm.Code = "unknown_test"
	// codeUpgradeUnfinished means that the request needs a format that is not enabled yet.
	codeUpgradeUnfinished fsm.Code = "upgrade_unfinished"
	// codeNoPreview means that this node cannot create the preview.
	codeNoPreview fsm.Code = "no_preview"
	// codeNoDebug means that this node collects no diagnostics.
	codeNoDebug fsm.Code = "no_debug"
	// codeNotDelivered means that the test notification did not arrive.
	codeNotDelivered fsm.Code = "not_delivered"
	// codeNoKeyring means that this server cannot change gossip keys.
	codeNoKeyring fsm.Code = "no_keyring"
	// codeGossipKey means that a step of a gossip key rotation failed, and may be repeated.
	codeGossipKey fsm.Code = "gossip_key"
	// codeLastHolder means that the node has the only copy of a data file.
	codeLastHolder fsm.Code = "last_holder"
	// codeOtherEnvironments means that other environments capture the table too.
	codeOtherEnvironments fsm.Code = "other_environments"
	// codeNotSearchable means that the captures cannot be searched for the named rows.
	codeNotSearchable fsm.Code = "not_searchable"
	// codeEphemeralReplica means that the node is a read replica without a persistent disk.
	codeEphemeralReplica fsm.Code = "ephemeral_replica"
	// codeCutOff means that the upload of a backup ended early.
	codeCutOff fsm.Code = "cut_off"
	// codeBackupUnreadable means that a version in the backup cannot be read.
	codeBackupUnreadable fsm.Code = "backup_unreadable"
	// codeBackupFailed means that the backup could not be written.
	codeBackupFailed fsm.Code = "backup_failed"
)
