package node

// Operators search for these messages. Later versions must not change their
// wording.
const (
	msgStarting       = "Starting reconciliation for environment '%s' at commit '%s'"
	msgReconciling    = "Reconciling environment-specific configuration from '%s'"
	msgRetrieving     = "Retrieving '%s' configuration from Git: %s"
	msgParsed         = "Successfully parsed JSON for '%s'"
	msgApplying       = "Applying '%s' configuration for environment '%s'"
	msgReloading      = "Reloading metadata registry from updated configuration"
	msgReloaded       = "Successfully reloaded metadata registry with %d services"
	msgReconciled     = "Successfully reconciled '%s' for environment '%s'"
	msgCompleted      = "Successfully completed reconciliation for environment '%s' in %dms"
	msgReloadFailed   = "Failed to reload metadata registry"
	msgDatabase       = "Database connection failure"
	msgRollback       = "Deployment failed, initiating automatic rollback"
	msgRollingBack    = "Rolling back to deployment: %s"
	msgRolledBack     = "Rollback completed successfully"
	msgAwaiting       = "%s waits for approval: honua deployment approve %s"
	msgResumed        = "serving the configuration activated last"
	msgNotResumed     = "the configuration activated last cannot be served from disk; it is built anew from the cluster's state"
	msgUnread         = "the active configuration says something that takes effect with its next change only"
	msgOutdated       = "the active configuration is served as it was; its next change will be refused unless this is mended"
	msgStagingWarning = "a layer is served otherwise than its configuration or its data may suggest"
	msgDrift          = "a state file was changed by hand and is written again: it is a view, see the runbook for what replaces editing it"
	msgKept           = "a state file held a history that this cluster does not know; it was set aside, and the command puts it on record"
	msgGarbled        = "a state file was not valid JSON; it was set aside and is written again, so no action is needed"
	msgDriftFound     = "what is served has broken since it was deployed: it is reported, nothing is rolled back"
	msgDriftCorrected = "what is served, or what it is served from, was not as deployed and has been put right"
	msgDriftOver      = "what had broken of what is served works again"
	msgFileFailed     = "a state file cannot be written"
	msgRejected       = "the configuration cannot be served by this node"
)
