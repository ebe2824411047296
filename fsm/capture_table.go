package fsm

import (
	"iter"
	"math"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// CapturedTable returns the record of a table, or nil.
func (s *State) CapturedTable(environment, name string) *CapturedTable {
	return tablesOf(s).capturedTables.get(join(environment, name))
}

// CapturedTables yields the records of an environment's tables, sorted by name.
func (s *State) CapturedTables(environment string) iter.Seq[*CapturedTable] {
	return tablesOf(s).capturedTables.all(environment + "\x00")
}

// Capture returns a capture, or nil.
func (s *State) Capture(id string) *Capture { return tablesOf(s).captures.get(id) }

// Captures yields the captures of a table, the newest first.
func (s *State) Captures(environment, table string) iter.Seq[*Capture] {
	return tablesOf(s).capturesOf(environment, table)
}

func (t *tables) capturesOf(environment, table string) iter.Seq[*Capture] {
	return t.captures.by(byAge).back(join(environment, table)+"\x00", join(environment, table, number(math.MaxUint64)))
}

// CaptureReservation returns the name under which ReserveData reserves room for a capture of a table. No environment has
// such a name.
func CaptureReservation(environment, table string) string { return environment + "/" + table }

// ForCapture reports whether the reservation is that of a captured table.
func (r *Reservation) ForCapture() bool { return strings.Contains(r.Environment, "/") }

// fencedTable returns a copy of a table's record, which may be new, or refuses a decision on an outdated state (I10).
func (c *change) fencedTable(fence *pb.CaptureFence) (*Environment, *CapturedTable, error) {
	env, err := c.environment(fence.GetEnvironment())
	if err != nil {
		return nil, nil, err
	}
	t := CapturedTable{Environment: env.Name, Name: fence.GetTable()}
	if known := c.capturedTables.get(join(env.Name, t.Name)); known != nil {
		t = *known
	}
	if t.Sequence != fence.GetSequence() || env.LastActivation != fence.GetActivation() {
		return nil, nil, staleTable(&t)
	}
	t.Dormant = false
	return env, &t, nil
}

func staleTable(t *CapturedTable) error {
	return refuse(ClassAborted, CodeStaleSequence, "table %s of environment %q has changed since the decision", t.Name, t.Environment)
}

// waitingCapture returns copies of a capture and of its table, or refuses a capture that does not wait.
func (c *change) waitingCapture(id string) (*Capture, *CapturedTable, *Environment, error) {
	known := c.captures.get(id)
	if known == nil {
		return nil, nil, nil, refuse(ClassNotFound, CodeUnknownCapture, "there is no capture %q", id)
	}
	env, err := c.environment(known.Environment)
	if err != nil {
		return nil, nil, nil, err
	}
	if !known.State.Waiting() {
		return nil, nil, nil, refuse(ClassPrecondition, CodeWrongState, "capture %s is %s, not AwaitingApproval", id, known.State)
	}
	capture := *known
	t := *c.capturedTables.get(join(env.Name, capture.Table))
	return &capture, &t, env, nil
}

// decideTable stores a table after a decision about it. Its sequence is the Raft index, so that it never repeats, even if
// the record is dropped and created again.
func (c *change) decideTable(t *CapturedTable) {
	t.Sequence = c.entry.Index
	c.capturedTables.put(t)
	c.retainCaptures(t)
	c.touchByName(t.Environment)
}

// endCapture gives the waiting capture of a table a final state.
func (c *change) endCapture(t *CapturedTable, state CaptureState, message string) {
	known := c.captures.get(t.Waiting)
	if known == nil {
		return
	}
	capture := *known
	capture.State = state
	capture.Message = message
	capture.Imports = nil
	c.captures.put(&capture)
	t.Waiting = ""
}

// dropOrphanedCaptures supersedes the captures of deployments that can no longer publish them.
func (c *change) dropOrphanedCaptures(env *Environment) {
	for known := range c.capturedTables.all(env.Name + "\x00") {
		capture := c.captures.get(known.Waiting)
		if capture == nil || capture.DeploymentID == "" || mayActivateSoon(env, capture.DeploymentID) {
			continue
		}
		t := *known
		c.endCapture(&t, CaptureSuperseded, "deployment "+capture.DeploymentID+" ended without it")
		c.decideTable(&t)
	}
}

// mayActivateSoon reports whether a deployment waits, or is the target of an operation that has not activated it yet.
func mayActivateSoon(env *Environment, id string) bool {
	op := env.Operation
	return slices.Contains(env.Waiting, id) || (op != nil && op.TargetID == id && op.Phase != Verifying)
}

// emitCapture emits an event about a capture.
func (c *change) emitCapture(capture *Capture, e Event) {
	e.Environment = capture.Environment
	e.CaptureID = capture.ID
	e.Summary = capture.Table
	e.Risk = capture.Comparison.Risk
	e.RollbackTo = capture.RollbackTo
	c.emit(e)
}

func captureResult(capture *Capture) Result {
	return Result{Environment: capture.Environment, detail: capture.ID}
}
