package fsm

// Code says why a command was refused, more precisely than its Class. Callers decide by it, and the state stores it with
// each remembered result, so a code never changes its spelling.
type Code string

// Codes for the request itself.
const (
	// CodeRequestTooOld means that the request may have been executed and forgotten.
	CodeRequestTooOld Code = "request_too_old"
	// CodeRequestFromFuture means that a copy of the request that arrives later may still be executed.
	CodeRequestFromFuture Code = "request_from_future"
	// CodeRequestIDReused means that the request id belongs to a different request.
	CodeRequestIDReused Code = "request_id_reused"
	// CodeBadRequestID means that the request id is malformed.
	CodeBadRequestID Code = "bad_request_id"
	// CodeNoIdentity means that an approval has no caller to record.
	CodeNoIdentity Code = "no_identity"
	// CodeNoReason means that a decision lacks the reason that the audit log needs.
	CodeNoReason Code = "no_reason"
	// CodeSkipped means that an operator had the log entry skipped.
	CodeSkipped Code = "skipped"
)

// Codes for objects that do not exist.
const (
	// CodeUnknownBranch means that no environment follows the branch.
	CodeUnknownBranch Code = "unknown_branch"
	// CodeUnknownCapture means that there is no capture with the id.
	CodeUnknownCapture Code = "unknown_capture"
	// CodeUnknownDeployment means that there is no deployment with the id.
	CodeUnknownDeployment Code = "unknown_deployment"
	// CodeUnknownEnvironment means that there is no environment with the name.
	CodeUnknownEnvironment Code = "unknown_environment"
	// CodeUnknownNode means that there is no node with the id.
	CodeUnknownNode Code = "unknown_node"
	// CodeUnknownNotification means that there is no notification target with the name.
	CodeUnknownNotification Code = "unknown_notification"
	// CodeUnknownToken means that there is no token with the id.
	CodeUnknownToken Code = "unknown_token"
)

// Codes for a decision that the leader based on an outdated state (I10). The leader decides again.
const (
	// CodeStaleBase means that the active version, the policy or the deployment has changed since the plan.
	CodeStaleBase Code = "stale_base"
	// CodeStaleDelivery means that the events are not the next ones of the notification target.
	CodeStaleDelivery Code = "stale_delivery"
	// CodeStaleEpoch means that a backup was restored in the meantime.
	CodeStaleEpoch Code = "stale_epoch"
	// CodeStaleHead means that the deployment or its branch has moved on.
	CodeStaleHead Code = "stale_head"
	// CodeStaleIncarnation means that the node has another data directory now.
	CodeStaleIncarnation Code = "stale_incarnation"
	// CodeStaleOperation means that the operation has ended.
	CodeStaleOperation Code = "stale_operation"
	// CodeStaleParticipants means that the participants are not the available voters.
	CodeStaleParticipants Code = "stale_participants"
	// CodeStaleSequence means that the environment or the table has changed since the decision.
	CodeStaleSequence Code = "stale_sequence"
	// CodeStaleTerm means that the command arrived in a later Raft term.
	CodeStaleTerm Code = "stale_term"
	// CodeNotDue means that the replicated clock has not reached the time of the command.
	CodeNotDue Code = "not_due"
	// CodeNotExpired means that the approval timeout or the pause has not expired.
	CodeNotExpired Code = "not_expired"
	// CodeNotNeeded means that no gate needs the manifest.
	CodeNotNeeded Code = "not_needed"
	// CodeRecorded means that the state has the deployment or the fault already.
	CodeRecorded Code = "recorded"
	// CodeTimeRight means that the replicated clock needs no correction.
	CodeTimeRight Code = "time_right"
)

// Codes for a deployment that may not start or be activated yet.
const (
	// CodeNotApproved means that approvals are missing, or the caller has none to take back.
	CodeNotApproved Code = "not_approved"
	// CodePaused means that the environment, or all environments, are paused.
	CodePaused Code = "paused"
	// CodeGate means that the deployment has not passed its gate; see GateStatus.
	CodeGate Code = "gate"
	// CodeDryRun means that GitOps.DryRun is enabled.
	CodeDryRun Code = "dry_run"
	// CodeAncestryUnknown means that the branch may have dropped the commit, and the leader has yet to check that
	// (I21).
	CodeAncestryUnknown Code = "ancestry_unknown"
	// CodeStalePlan means that the plan was not computed against the active version (I18).
	CodeStalePlan Code = "stale_plan"
	// CodeHeld means that the version was set aside after a failure or a refusal.
	CodeHeld Code = "held"
	// CodeNoContent means that the version or the capture is not retained.
	CodeNoContent Code = "no_content"
	// CodeNotStaged means that a participant has not staged the version.
	CodeNotStaged Code = "not_staged"
	// CodeNoMajority means that fewer than a majority of the voters are available, or agree.
	CodeNoMajority Code = "no_majority"
	// CodeVerificationRequired means that the commit lacks the signature that the environment requires.
	CodeVerificationRequired Code = "verification_required"
)

// Codes for a decision about a deployment or a capture.
const (
	// CodeWrongState means that the object's state does not allow the decision.
	CodeWrongState Code = "wrong_state"
	// CodeChanged means that the commit, digest, policy or plan differs from the one that the caller reviewed.
	CodeChanged Code = "changed"
	// CodeReasonNotAccepted means that an approval or override does not name the key of an explicit reason.
	CodeReasonNotAccepted Code = "reason_not_accepted"
	// CodeNotOnHold means that the layer is not on hold.
	CodeNotOnHold Code = "not_on_hold"
	// CodeNotWithheld means that no rollback or restore has withheld anything of the layer, or in the environment.
	CodeNotWithheld Code = "not_withheld"
	// CodeNotServed means that a test names a deployment that was not served, or only before a restore.
	CodeNotServed Code = "not_served"
	// CodeActive means that the version or the capture is served already.
	CodeActive Code = "active"
	// CodeInFlight means that the version is waiting or being deployed already.
	CodeInFlight Code = "in_flight"
	// CodeBusy means that another operation is in progress.
	CodeBusy Code = "busy"
	// CodeContributor means that the policy forbids approvals by contributors, and the caller is one.
	CodeContributor Code = "contributor"
	// CodeContributorsUnknown means that the policy forbids approvals by contributors, and not all of them are
	// known.
	CodeContributorsUnknown Code = "contributors_unknown"
	// CodeInitiator means that the policy forbids approving one's own rollback or capture.
	CodeInitiator Code = "initiator"
	// CodeUntilPast means that the pause would end in the past.
	CodeUntilPast Code = "until_past"
)

// Codes for a rollback.
const (
	// CodeActiveChanged means that what is served is not what the caller wanted to roll back.
	CodeActiveChanged Code = "active_changed"
	// CodeNotActive means that the deployment to roll back was never activated.
	CodeNotActive Code = "not_active"
	// CodeNothingActive means that the environment has never served a version.
	CodeNothingActive Code = "nothing_active"
	// CodeNoRecord means that the record of the active deployment has left the history.
	CodeNoRecord Code = "no_record"
	// CodeNoTarget means that no earlier version or capture is retained.
	CodeNoTarget Code = "no_target"
	// CodeNeverCompleted means that the target deployment never completed.
	CodeNeverCompleted Code = "never_completed"
	// CodeNeverPublished means that the target capture was never published.
	CodeNeverPublished Code = "never_published"
	// CodeOtherEnvironment means that the deployment belongs to another environment.
	CodeOtherEnvironment Code = "other_environment"
	// CodeOtherTable means that the capture belongs to another table.
	CodeOtherTable Code = "other_table"
	// CodeRollbackRequested means that a rollback of the deployment awaits approval.
	CodeRollbackRequested Code = "rollback_requested"
	// CodeDoesNotServe means that the capture lacks columns or rows that the layers need.
	CodeDoesNotServe Code = "does_not_serve"
)

// Codes for captures.
const (
	// CodeNotCaptured means that the environment does not capture the table.
	CodeNotCaptured Code = "not_captured"
	// CodeNoCapture means that the table has no such capture.
	CodeNoCapture Code = "no_capture"
	// CodeNoComparison means that the capture comes without a comparison.
	CodeNoComparison Code = "no_comparison"
	// CodeCaptureOutdated means that the capture has to be compared again.
	CodeCaptureOutdated Code = "capture_outdated"
	// CodeCaptureWaits means that another capture of the table is waiting.
	CodeCaptureWaits Code = "capture_waits"
	// CodeImporting means that a node is still importing the capture.
	CodeImporting Code = "importing"
	// CodeOtherVersion means that the capture is not for the active version.
	CodeOtherVersion Code = "other_version"
	// CodeErased means that the rows were read before an erasure (I30).
	CodeErased Code = "erased"
)

// Codes for versions and data files.
const (
	// CodeBadChunk means that a chunk of an upload is empty, too large or unnamed.
	CodeBadChunk Code = "bad_chunk"
	// CodeChunkOutOfOrder means that a chunk does not continue its upload.
	CodeChunkOutOfOrder Code = "chunk_out_of_order"
	// CodeBundleDigest means that the uploaded version has another digest than announced.
	CodeBundleDigest Code = "bundle_digest"
	// CodeBundleTooLarge means that the version exceeds GitOps.Limits.MaxBundleBytes.
	CodeBundleTooLarge Code = "bundle_too_large"
	// CodeBundleUnreadable means that the uploaded version cannot be decoded.
	CodeBundleUnreadable Code = "bundle_unreadable"
	// CodeBadPart means that a part of a data file is empty, too large or unnamed.
	CodeBadPart Code = "bad_part"
	// CodePartOutOfOrder means that a part does not continue its data file.
	CodePartOutOfOrder Code = "part_out_of_order"
	// CodePartUnreadable means that a part of a data file cannot be decompressed.
	CodePartUnreadable Code = "part_unreadable"
	// CodeBadReservation means that a reservation lists too many files, or one without its hash or size.
	CodeBadReservation Code = "bad_reservation"
	// CodeBadHash means that the hash of a data file or a token is malformed.
	CodeBadHash Code = "bad_hash"
	// CodeDataInUse means that the data file is served, or is about to be.
	CodeDataInUse Code = "data_in_use"
	// CodeDataMissing means that fewer than a majority of the voters have a data file (I20).
	CodeDataMissing Code = "data_missing"
	// CodeDataRemoved means that an operator has removed the data file.
	CodeDataRemoved Code = "data_removed"
	// CodeDataTooLarge means that the data files would exceed the cluster's limit.
	CodeDataTooLarge Code = "data_too_large"
	// CodeNoRoom means that too many voters lack the disk space for a data file.
	CodeNoRoom Code = "no_room"
	// CodeTransferTimeout means that the data files did not reach a majority of the voters in time.
	CodeTransferTimeout Code = "transfer_timeout"
)

// Codes for a restore.
const (
	// CodeBackupDamaged means that the backup cannot be decoded.
	CodeBackupDamaged Code = "backup_damaged"
	// CodeBackupDigest means that the backup arrived with another digest than announced.
	CodeBackupDigest Code = "backup_digest"
	// CodeBackupEmpty means that the backup is of a cluster that was never initialised.
	CodeBackupEmpty Code = "backup_empty"
	// CodeBackupIncomplete means that parts of the backup, or its data files, have not arrived.
	CodeBackupIncomplete Code = "backup_incomplete"
	// CodeBackupNewer means that the backup has a format that is not enabled.
	CodeBackupNewer Code = "backup_newer"
	// CodeBackupTooLarge means that the backup has too many parts.
	CodeBackupTooLarge Code = "backup_too_large"
	// CodeForeignBackup means that the backup is of another cluster.
	CodeForeignBackup Code = "foreign_backup"
)

// Codes for tokens and sessions.
const (
	// CodeBadDescription means that the token's description is too long, or has control characters.
	CodeBadDescription Code = "bad_description"
	// CodeBadGrants means that the token has no role, or too many.
	CodeBadGrants Code = "bad_grants"
	// CodeBadIdentity means that the identity is too long, or has control characters.
	CodeBadIdentity Code = "bad_identity"
	// CodeBadRole means that there is no such role.
	CodeBadRole Code = "bad_role"
	// CodeExpired means that the new token would have expired already.
	CodeExpired Code = "expired"
	// CodeLivesTooLong means that the token would be valid for more than a year.
	CodeLivesTooLong Code = "lives_too_long"
	// CodeTokenExists means that a token with the same id exists.
	CodeTokenExists Code = "token_exists"
	// CodeTokenExpired means that the caller's token has expired.
	CodeTokenExpired Code = "token_expired"
	// CodeTokenRevoked means that the caller's token was revoked.
	CodeTokenRevoked Code = "token_revoked"
	// CodeTooManyTokens means that the cluster has reached its limit of tokens.
	CodeTooManyTokens Code = "too_many_tokens"
	// CodeBadKey means that the session key has the wrong length.
	CodeBadKey Code = "bad_key"
	// CodeKeyExists means that the session key is not due for rotation.
	CodeKeyExists Code = "key_exists"
	// CodeBadSession means that the session id is malformed.
	CodeBadSession Code = "bad_session"
	// CodeTooManySessions means that the cluster has reached its limit of revoked sessions.
	CodeTooManySessions Code = "too_many_sessions"
)

// Codes for the cluster and its settings.
const (
	// CodeInitialised means that the cluster is initialised already.
	CodeInitialised Code = "initialised"
	// CodeNotInitialised means that the cluster has no settings yet.
	CodeNotInitialised Code = "not_initialised"
	// CodeNoClusterID means that the new cluster has no id.
	CodeNoClusterID Code = "no_cluster_id"
	// CodeFormatInForce means that the format is enabled already.
	CodeFormatInForce Code = "format_in_force"
	// CodeOldNode means that a node does not support the format.
	CodeOldNode Code = "old_node"
	// CodeBadNode means that the node's id or incarnation is missing.
	CodeBadNode Code = "bad_node"
	// CodeNoEnvironment means that the settings name no environment.
	CodeNoEnvironment Code = "no_environment"
	// CodeBadEnvironment means that the name of an environment, or the scope of a role, is invalid.
	CodeBadEnvironment Code = "bad_environment"
	// CodeBadNotification means that a notification target is invalid.
	CodeBadNotification Code = "bad_notification"
	// CodeBadVerification means that the mode of signature verification is invalid.
	CodeBadVerification Code = "bad_verification"
	// CodeSettingsKnown means that these settings files were applied or overruled before.
	CodeSettingsKnown Code = "settings_known"
	// CodeNotRetired means that the environment to remove is still in the settings.
	CodeNotRetired Code = "not_retired"
)

// Codes for records that are imported or reported.
const (
	// CodeBadAction means that the audit log does not record such an action.
	CodeBadAction Code = "bad_action"
	// CodeBadDenials means that the list of denied calls is empty or too long.
	CodeBadDenials Code = "bad_denials"
	// CodeBadFault means that the fault has no code.
	CodeBadFault Code = "bad_fault"
	// CodeBadID means that the deployment id does not match its environment.
	CodeBadID Code = "bad_id"
	// CodeBadRecord means that an imported deployment is invalid.
	CodeBadRecord Code = "bad_record"
	// CodeTooMany means that the import has too many deployments.
	CodeTooMany Code = "too_many"
)
