package leader

// Operators search for the capitalized messages, and for any that the manual names, so their wording must not change.
const (
	msgStarted         = "GitWatcher started. Watching branch '%s' every %d seconds"
	msgInitial         = "Initial commit: %s"
	msgPolling         = "Polling for changes on branch '%s'"
	msgNothing         = "No new commits detected"
	msgDetected        = "Detected new commit: %s -> %s"
	msgWatcherPolling  = "GitWatcher: Polling for changes on branch '%s'"
	msgWatcherDetected = "GitWatcher detected new commit: %s -> %s"
	msgAuthor          = "Commit by: %s"
	msgMessage         = "Message: %s"
	msgChanged         = "Changed files: %d"
	msgRelevant        = "Found %d relevant files for environment '%s'"
	msgInvalidJSON     = "Invalid JSON in configuration file"
	msgPollFailed      = "The repository cannot be polled"
	msgReadFailed      = "The commit cannot be read"
	msgChecksFailed    = "The configuration was refused"
	msgWaitsForFormat  = "The commit waits for the end of the upgrade"
	msgWarning         = "The configuration has a warning"
	msgProposal        = "proposal failed"
	msgClockSkew       = "this node's clock is far from the other voters': the cluster uses theirs"
	msgNodeSilent      = "node status unavailable"
	msgUploadRefused   = "bundle upload rejected"
)
