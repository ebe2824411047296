package web

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// Node gives health and metrics access to a node. Its methods must not block.
type Node interface {
	// State returns the newest state that the node has applied.
	State() *fsm.State
	// Contact returns the node's state in the raft group.
	Contact() Contact
	// Serving returns what the node's registry serves, one entry for each environment.
	Serving() []Served
	// Drift returns the number of differences between the node and what is deployed, by environment and kind.
	Drift() []Drift
}

// Contact is a node's state in the raft group.
type Contact struct {
	NodeID string
	// LeaderID is empty while no leader is known.
	LeaderID string
	// Leader means that this node is the leader.
	Leader bool
	// HasQuorum means that there is a leader with a majority, and this node is in contact with it.
	HasQuorum bool
	// CaughtUp means that the node had everything that was acknowledged at some time since its start.
	CaughtUp     bool
	Term         uint64
	AppliedIndex uint64
	CommitIndex  uint64
	// Writing is how long the present write to its log has taken.
	Writing time.Duration
	// Fsync is the recent latency of an fsync of the log.
	Fsync time.Duration
	// Halted is the reason why the node has halted, or nil.
	Halted error
	// Aside is the reason why the node only serves what it has, such as a full disk, or nil.
	Aside error
	// Backups has an entry for the directory and one for the bucket, if they are configured.
	Backups []Backups
	// DifferingSettings has the keys in which the node's settings file differs from the settings in force. Overruled
	// means that an admin has overruled the file.
	DifferingSettings []string
	Overruled         bool
	// Unwritten is the reason why a state or approval file cannot be written, or "".
	Unwritten string
	// Certificates says which certificates of the node have expired or soon will, with file and date.
	Certificates []string
	// UnusableCertificates says why the node could not restart with the certificate files on its disk.
	UnusableCertificates []string
	// WaitsFor says why the node takes no part in a cluster yet, and what to do. It is empty if nothing is in the way.
	WaitsFor string
	// Replica is nil for a voter.
	Replica *Replica
	// Removed means that an operator removed the node, and that it has not rejoined and caught up since.
	Removed bool
}

// Backups is the state of a node's scheduled backups. Counters begin with the
// process.
type Backups struct {
	Directory string
	// Upload means that Directory is the URL of a bucket.
	Upload   bool
	Interval time.Duration
	// LastSuccess is when the newest complete backup in the directory was made; zero if there is none.
	LastSuccess time.Time
	// Err is the error of the newest attempt, or nil.
	Err           error
	Saved, Failed uint64
	// Size is the size of the newest backup that this process made, bytes.
	Size int64
	// Kept is the number of backups in the directory, and Keep the configured one.
	Kept, Keep int
	// LimitedByDisk means that there are fewer than Keep, because the disk has no room for more.
	LimitedByDisk bool
}

// Served describes the catalog that a node serves for one environment.
type Served struct {
	Environment string
	// Epoch and Index name the activation.
	Epoch  uint64
	Index  uint64
	Digest string
	// Problem is the reason why the environment is not served as it should be, and Drift names what has broken since
	// the activation. Both may be "".
	Problem string
	Drift   string
}

// Drift is how much drift of one kind a node found in an environment.
type Drift struct {
	Environment string
	// Kind is content, catalog, file or source.
	Kind string
	// Open is the number of differences that the last inspection could not repair.
	Open int
	// Found and Corrected count since the process began.
	Found, Corrected uint64
}
