package health

import (
	"fmt"
	"time"
)

// Backups is the state of a node's scheduled backups.
type Backups struct {
	Directory string
	// Upload means that Directory is the URL of a bucket.
	Upload   bool
	Interval time.Duration
	// LastSuccess is zero if there is no backup, and Error is empty unless the newest attempt failed.
	LastSuccess time.Time
	Error       string
	// LimitedByDisk means that only Kept of the configured Keep backups fit on the disk.
	LimitedByDisk bool
	Kept, Keep    int
}

// Findings returns the most severe problem of the backups, if they have one.
func (b Backups) Findings(now time.Time) []Finding {
	exists := !b.LastSuccess.IsZero()
	newest := "there is none yet"
	if exists {
		newest = "the newest is of " + UTC(b.LastSuccess)
	}
	switch {
	case b.Error != "" && b.Upload:
		return []Finding{BackupUploadFailed.With(b.Directory, b.Error, newest)}
	case b.Error != "":
		return []Finding{BackupFailed.With(b.Directory, b.Error, newest)}
	case exists && now.Sub(b.LastSuccess) > 2*b.Interval:
		return []Finding{BackupOverdue.With(b.Directory, newest)}
	case b.LimitedByDisk:
		return []Finding{BackupSpace.With(b.Kept, b.Keep, b.Directory)}
	}
	return nil
}

// PollFailure returns PollFailed, with the advice that fits the code of the poll's error.
func PollFailure(code, cause string) Finding {
	f := PollFailed.With(cause)
	switch code {
	case "mirror_storage":
		f.Message = "the leader cannot store the commit: " + cause
		f.Remedy = "free space on its disk"
	case "import_failed":
		f.Message = "the leader cannot import the commit, and keeps trying: " + cause
		f.Remedy = "check its memory and disk space"
	case "worker_failed":
		f.Remedy = "check that the leader can start child processes: its memory, and its limit on tasks"
	case "fetch_timeout", "fetch_memory", "transfer_too_large":
		f.Remedy = "if the Git server is healthy, raise the limit in GitOps.Limits"
	case "invalid_config", "tag_not_found":
		f.Message = "nothing new is deployed: " + cause
		f.Remedy = "to check the settings against the repository, " + checkGit
	}
	return f
}

// DescribePause returns the $pause of Paused and Frozen. until is zero if the pause does not expire.
func DescribePause(actor, reason string, since, until time.Time) string {
	text := fmt.Sprintf("by %s since %s: %s", actor, UTC(since), reason)
	if !until.IsZero() {
		text += ", until " + UTC(until)
	}
	return text
}

// UTC formats a time for a message.
func UTC(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }
