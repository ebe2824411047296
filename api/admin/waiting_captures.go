package admin

import (
	"fmt"
	"sync"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const (
	// waitCapture is the waiting code of a deployment that is held up by a capture: either a person must act, for example
	// by approving the capture, or the table is locked in the database.
	waitCapture = "capture"
	// namedTables is the maximum number of tables named in one deployment's waiting reasons.
	namedTables = 5
	// slowRead is how long a deployment must have waited before its status names the tables that are still being read. Finding
	// those tables means parsing the version, which is too expensive to do at every step of a normal deployment.
	slowRead = 30 * time.Second
)

// waitsForCaptures returns the waits caused by captures that d needs but does not have yet. `unblocked` means that d
// waits for nothing else, in which case the leader is already reading the tables to capture them.
func waitsForCaptures(state *fsm.State, d *fsm.Deployment, unblocked bool) []wait {
	missing := sync.OnceValue(func() []*capture.Table {
		choice, _ := capture.ForDeployment(nil, state, d) // a version that cannot be read fails at staging
		return choice.Missing()
	})
	waits := waitsOfTables(state, d, missing)
	if len(waits) == 0 && unblocked && len(d.History) > 0 && state.Now()-d.History[len(d.History)-1].At >= slowRead.Milliseconds() {
		return readsOf(missing())
	}
	return waits
}

// waitOfOperation says which missing captures keep an operation on d, such as d's rollback, from beginning. The result
// has no code, because only Pending deployments have waiting codes.
func waitOfOperation(state *fsm.State, env *fsm.Environment, d *fsm.Deployment) wait {
	op := env.Operation
	if op == nil || op.DeploymentID != d.ID || op.Gated || op.Phase != fsm.PhaseNone || state.Deployment(op.TargetID) == nil {
		return wait{}
	}
	missing := sync.OnceValue(func() []*capture.Table {
		choice, _ := capture.ForOperation(nil, state, env)
		return choice.Missing()
	})
	return wait{message: joinWaits(waitsOfTables(state, state.Deployment(op.TargetID), missing)).message}
}

func waitsOfTables(state *fsm.State, d *fsm.Deployment, missing func() []*capture.Table) (waits []wait) {
	more := 0
	for t := range state.CapturedTables(d.Environment) {
		w := waitOfTable(state, d, t)
		switch {
		case w.message == "" || capture.Named(missing(), t.Name) == nil:
		case len(waits) < namedTables:
			waits = append(waits, w)
		default:
			more++
		}
	}
	if more > 0 {
		message := fmt.Sprintf("%s: honua capture list -e %s", english.Plural(more, "more table", "more tables"), d.Environment)
		waits = append(waits, wait{code: waitCapture, message: message})
	}
	return waits
}

// waitOfTable returns what keeps deployment d from getting a capture of table t, and what to do about it. The result is
// empty if nothing is in the way.
func waitOfTable(state *fsm.State, d *fsm.Deployment, t *fsm.CapturedTable) wait {
	held := func(template string, args ...any) wait {
		return wait{code: waitCapture, message: fmt.Sprintf(template, args...)}
	}
	take := fmt.Sprintf("honua capture take %s -e %s", t.Name, d.Environment)
	waiting := state.Capture(t.Waiting)
	var newest *fsm.Capture
	for newest = range state.Captures(d.Environment, t.Name) {
		break
	}
	wasRejected := newest != nil && newest.State == fsm.CaptureRejected
	switch {
	case waiting != nil && waiting.DeploymentID == d.ID && waiting.State == fsm.CaptureAwaitingApproval:
		return held("its capture of table %s awaits approval: honua capture show %s", t.Name, waiting.ID)
	case waiting != nil && waiting.RollbackTo != "" && waiting.State == fsm.CaptureAwaitingApproval:
		return held("the rollback of table %s comes first, and awaits approval: honua capture show %s", t.Name, waiting.ID)
	case t.LockedSince != 0:
		return held("table %s is locked in the database", t.Name)
	case t.Failure != "":
		return wait{code: fsm.ReasonCaptureFailed, message: fmt.Sprintf("table %s cannot be captured: %s", t.Name, t.Failure)}
	case t.Requested > t.Answered: // the table is being read again
	case wasRejected && newest.DeploymentID == d.ID:
		return held("its capture of table %s was rejected: correct the table, and run %s", t.Name, take)
	case t.RefusedFor == d.ID:
		return held("it needs a capture of table %s, which still has rows that were rejected: correct the table, and run %s", t.Name, take)
	}
	return wait{}
}

// readsOf returns a wait that names the tables that the leader is reading. Its code is empty on purpose. When the CLI
// sees a code, it expects a long delay, such as a pause, and exits instead of following the deployment.
func readsOf(tables []*capture.Table) []wait {
	if len(tables) == 0 {
		return nil
	}
	var names []string
	for _, t := range tables {
		names = append(names, t.Name)
	}
	return []wait{{message: "it starts when these tables have been captured: " + quantity.List(names, namedTables)}}
}
