// Package failpoint lets tests crash the process at named points, called windows, before and after each step that must
// survive a crash. In a build with the tag chaos, a test can end the process exactly there, or hold the replay of the
// log. In all other builds this package does nothing, and the binary does not contain the names of the windows.
package failpoint

// Window is a place in the code.
type Window string

// The windows, in the order of a deployment's steps.
const (
	// DuringTransfer is reached while only a part of a data file is written. AfterTransfer is reached when the file has its
	// name, and before that name is synced.
	DuringTransfer Window = "during-transfer"
	AfterTransfer  Window = "after-transfer"
	// BeforePropose is reached before a leader gives an entry to raft. AfterPropose is reached after the entry was
	// applied, and before the caller gets an answer.
	BeforePropose Window = "before-propose"
	AfterPropose  Window = "after-propose"
	// BeforeStageSync and AfterStageSync are before and after a content is stored on disk.
	BeforeStageSync Window = "before-stage-fsync"
	AfterStageSync  Window = "after-stage-fsync"
	// BeforeIntent and AfterIntent are before and after the journal gets the line that announces an activation.
	BeforeIntent Window = "before-intent"
	AfterIntent  Window = "after-intent"
	// BeforeSwap and AfterSwap are before and after the new catalog replaces the old one.
	BeforeSwap Window = "before-swap"
	AfterSwap  Window = "after-swap"
	// BeforeReport and AfterReport are before and after the node reports that it serves the new catalog.
	BeforeReport Window = "before-report"
	AfterReport  Window = "after-report"
	// BeforeSnapshotRename and AfterSnapshotRename are before and after a new snapshot gets its final name.
	BeforeSnapshotRename Window = "before-snapshot-rename"
	AfterSnapshotRename  Window = "after-snapshot-rename"
	// BeforeVote and AfterVote are before and after the node's vote is stored.
	BeforeVote Window = "before-vote"
	AfterVote  Window = "after-vote"
)

// Windows returns all windows.
func Windows() []Window {
	return []Window{
		DuringTransfer, AfterTransfer, BeforePropose, AfterPropose, BeforeStageSync, AfterStageSync, BeforeIntent, AfterIntent,
		BeforeSwap, AfterSwap, BeforeReport, AfterReport, BeforeSnapshotRename, AfterSnapshotRename, BeforeVote, AfterVote,
	}
}
