// Package logtext has the log messages whose absence or number a test checks.
//
// Such a check would pass for ever once its message was reworded. This package's test therefore fails unless the product
// still logs each constant. A test that requires a message to appear needs no constant, because a changed message fails it.
package logtext

// Messages, in full.
const (
	CapturePublished     = "capture published"
	FastFailover         = "the leader's process has exited: starting an election"
	FetchProcessEnded    = "fetch process ended"
	FetchedWhole         = "a data file could not be rebuilt, and is fetched whole"
	LostActivation       = "this node has performed an activation that the cluster lacks"
	Halted               = "this node has halted"
	ImportProcessStarted = "starting an import process"
	LeadershipWon        = "leadership won"
	MembersDiffer        = "this node's Raft members differ from those of another node"
	NodeSkipped          = "skipping a node"
	NotResumed           = "the configuration activated last cannot be served from disk; it is rebuilt from the cluster's state"
	ProcessExits         = "this node ends its process; the others go on"
	Resumed              = "serving the configuration activated last"
	WatchdogFired        = "the watchdog ends this process"
)

// PeakMemoryKey is the key of a child process's largest resident set, in bytes.
const PeakMemoryKey = "max_rss_bytes"
