package sim

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// closedPort is a firewall that blocks a node's gRPC calls in one direction, while Raft still works.
type closedPort struct {
	incoming bool
	until    int64
}

func (w *world) closePort(n *node) {
	duration := w.between(1000, 30_000)
	n.closed = closedPort{incoming: w.chance(0.5), until: w.now + duration}
	w.say("a firewall blocks the calls of %s: %+v", n.id, n.closed)
	w.kickLeader()
	w.after(duration, w.contacts)
}

// blocked reports whether a firewall drops the calls from one node to another.
func (w *world) blocked(from, to *node) bool {
	outgoing := w.now < from.closed.until && !from.closed.incoming
	incoming := w.now < to.closed.until && to.closed.incoming
	return from != to && !w.calm && (outgoing || incoming)
}

// calls reports whether one node can call another.
func (w *world) calls(from, to *node) bool { return w.connected(from, to) && !w.blocked(from, to) }

// mayBeSkipped reports whether an operation may go on without a voter that has not staged it (I34). A deployment gives the
// voter at least two seconds, and never overrules it.
func (t *transition) mayBeSkipped(op *fsm.Operation, p fsm.Participant) bool {
	w := t.b.w
	waited := w.now-w.stagingBegan[op.ID] >= 2000 || t.prev.Now()-op.Begun >= 2000 // clocks can jump past the deadline
	return op.Kind == fsm.Rollback || (p.Staged == fsm.AnswerNone && waited)
}

// noVeto checks that a rollback does not fail in staging although a majority of the voters has staged it (I34).
func (t *transition) noVeto() {
	w := t.b.w
	if t.payload.GetBeginStaging() != nil {
		w.stagingBegan[t.result.Value] = w.now
	}
	command := t.payload.GetRecordStaging()
	if command == nil {
		return
	}
	op := t.prev.Environment(command.GetEnvironment()).Operation
	failed := t.next.Environment(command.GetEnvironment()).Operation == nil
	if op.Kind != fsm.Rollback || op.Phase != fsm.Staging || !failed {
		return
	}
	staged := 0
	for _, a := range command.GetAnswers() {
		if a.GetAccepted() && slices.Contains(w.voters(), a.GetNodeId()) {
			staged++
		}
	}
	if staged >= w.majority() {
		t.broken("I34", "the rollback failed, although %d voters have staged it", staged)
	}
}
