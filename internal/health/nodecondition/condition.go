// Package nodecondition defines the condition of a node, and what follows from it for readiness, status, waiting clients,
// rolling restarts and staging.
package nodecondition

import "github.com/honua-io/honua-gitops/fsm"

// Condition says whether a node keeps up with its cluster, and why not. The values are part of the API.
type Condition string

const (
	// Current means that the node serves the active version.
	Current Condition = "current"
	// CatchingUp means that it is still loading the active version.
	CatchingUp Condition = "catching_up"
	// ShortOfDisk means that it has no space for the data files or indexes of the active version.
	ShortOfDisk Condition = "short_of_disk"
	// ShortOfMemory means that its imports for the active version are killed.
	ShortOfMemory Condition = "short_of_memory"
	// CutOff means that it is down, cannot reach a leader, or has left Raft because it cannot write its log.
	CutOff Condition = "cut_off"
	// Removed means that an operator removed it, and that it has not rejoined and caught up since.
	Removed Condition = "removed"
)

// Facts are what an observer knows about a node.
type Facts struct {
	Removed, CutOff, Behind bool
	// Shortage is ShortOfDisk or ShortOfMemory if the node reports one.
	Shortage Condition
}

// Condition returns the most severe condition that applies.
func (f Facts) Condition() Condition {
	switch {
	case f.Removed:
		return Removed
	case f.CutOff:
		return CutOff
	case !f.Behind:
		return Current
	case f.Shortage == ShortOfDisk, f.Shortage == ShortOfMemory:
		return f.Shortage
	}
	return CatchingUp
}

// Recorded returns what the replicated state knows about a member in one environment. A node without a record is nil.
func Recorded(n *fsm.Node, environment string, active *fsm.Active) Facts {
	if n == nil {
		return Facts{Removed: true}
	}
	served, _ := n.Serving(environment)
	return Facts{CutOff: !n.Available, Behind: Behind(served.Epoch, served.Index, active)}
}

// Behind reports whether an activation precedes the active one, which may be nil.
func Behind(epoch, index uint64, active *fsm.Active) bool {
	if active == nil {
		return false
	}
	if epoch != active.Epoch {
		return epoch < active.Epoch
	}
	return index < active.Index
}

// Lags reports whether the node follows the log, but does not serve the active version. Clients wait for such a node while
// it is ready, staging skips it, and a rolling restart may restart it.
func (c Condition) Lags() bool { return c == CatchingUp || c == ShortOfDisk || c == ShortOfMemory }

// Ready reports whether the node should get requests. One that is cut off should, because the others may be no better
// off (I14). A read replica also has to keep up (I23).
func (c Condition) Ready(replica bool) bool {
	if c.Lags() {
		return !replica
	}
	return c != Removed
}
