// Package leaderchange records the changes of leader that a node has seen, and their causes.
package leaderchange

import "context"

// Cause is the code for why a leader's term ended.
type Cause string

// The causes. The other voters observe Exited, Silent and Network. Only the old leader can know the rest.
const (
	Exited     Cause = "exited"
	Silent     Cause = "silent"
	Network    Cause = "network"
	Paused     Cause = "paused"
	LostQuorum Cause = "lost_quorum"
	Shutdown   Cause = "shutdown"
	Transfer   Cause = "transfer"
	Disk       Cause = "disk"
	Git        Cause = "git"
	Stuck      Cause = "stuck"
	Unknown    Cause = "unknown"
)

// evidence ranks causes. A cause replaces one with weaker evidence.
type evidence int

const (
	none evidence = iota
	observedByOthers
	observedByLeader
	decidedByLeader
)

var causes = map[Cause]struct {
	evidence    evidence
	description string
}{
	Exited:     {observedByOthers, "the leader's process exited"},
	Silent:     {observedByOthers, "a majority heard nothing from the leader"},
	Network:    {observedByOthers, "a majority could not exchange calls, files or entries with the leader"},
	Paused:     {observedByLeader, "the leader's process or machine was paused"},
	LostQuorum: {observedByLeader, "the leader got no response from a majority"},
	Shutdown:   {decidedByLeader, "the leader was shut down"},
	Transfer:   {decidedByLeader, "an operator transferred the leadership"},
	Disk:       {decidedByLeader, "the leader's disk was slow, full or broken"},
	Git:        {decidedByLeader, "the leader could not read the repository or import its files"},
	Stuck:      {decidedByLeader, "the leader's control loop was stuck"},
	Unknown:    {none, "this node has not learned the cause"},
}

// Description returns the cause in words.
func (c Cause) Description() string { return causes[c].description }

// Planned reports whether somebody asked for the change, so that it is no sign of a fault.
func (c Cause) Planned() bool { return c == Shutdown || c == Transfer }

type causeKey struct{}

// WithCause returns the context for a handover of the leadership that has the given cause.
func WithCause(ctx context.Context, cause Cause) context.Context {
	return context.WithValue(ctx, causeKey{}, cause)
}

// CauseOf returns the cause that WithCause has set, or Unknown.
func CauseOf(ctx context.Context) Cause {
	if cause, ok := ctx.Value(causeKey{}).(Cause); ok {
		return cause
	}
	return Unknown
}
