package failover

import (
	"cmp"
	"context"
	"time"
)

// Leader identifies the process that leads a term.
type Leader struct {
	Term    uint64
	ID      string
	Process string
}

// Loss is the claim that a leader has exited, unless one of its flags is set. Neither of these confirms an exit.
type Loss struct {
	Leader
	Silent bool
	// Unreachable means that heartbeats arrive, but calls or entries do not.
	Unreachable bool
}

// HoldDown keeps a node from taking over again soon. Without it, a fault that affects whichever node leads, such as
// overload, would pass the leadership around for ever.
type HoldDown interface {
	Begin(now time.Time)
	Active(now time.Time) bool
}

// Position is the last entry of a log.
type Position struct{ Term, Index uint64 }

// Compare orders logs by completeness, as raft does when it votes.
func (p Position) Compare(other Position) int {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index))
}

// Candidate is a voter and the end of its log.
type Candidate struct {
	ID  string
	Log Position
}

// View is what a follower knows at one moment.
type View struct {
	Leader Leader
	// Voters includes the leader and this node.
	Voters []string
	Log    Position
}

// Liveness is the result of probing the leader's port.
type Liveness int

const (
	// Unknown is any result that proves nothing, such as a timeout, a reset or a failed TLS handshake.
	Unknown Liveness = iota
	// Alive means that the leader's process responded.
	Alive
	// Exited means that the port refused the connection, or that another process responded.
	Exited
)

// Group gives a Coordinator access to raft and to the other voters.
type Group interface {
	// View returns false unless this node is a voter that follows a leader, and fast failover is enabled.
	View() (View, bool)
	// Probe connects to the leader's raft port.
	Probe(ctx context.Context, leader Leader) Liveness
	// Confirm calls Coordinator.Confirm on another voter. It returns false if that fails.
	Confirm(ctx context.Context, voter string, loss Loss) (Position, bool)
	// Endorse calls Coordinator.Endorse on another voter. It returns false if that fails.
	Endorse(ctx context.Context, voter string, loss Loss, candidate Candidate) bool
	// Campaign starts an election if unchanged returns true at the moment of delivery, and reports whether it did.
	Campaign(ctx context.Context, unchanged func() bool) bool
}
