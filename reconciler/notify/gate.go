package notify

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// maxEvidenceWait limits how long a request for an approval waits for the environment at its gate, which gets the same commit
// at the same time.
const maxEvidenceWait = 10 * time.Second

// awaitsEvidence reports whether the environment at a deployment's gate has neither served nor refused its changes yet.
// Records of earlier formats have no base, and get no evidence.
func awaitsEvidence(d *fsm.Deployment) bool {
	undecided := d.Evidence == nil || (d.Evidence.Since == 0 && len(d.Evidence.Rejected) == 0)
	return d.Base != nil && d.Gate() != nil && undecided
}

// evidenceWait returns how long the message about an event is put off, so that it can say what was not tried.
func evidenceWait(state *fsm.State, e *fsm.Event, now int64) time.Duration {
	d := state.Deployment(e.DeploymentID)
	if e.Kind != fsm.EventApproval || d == nil || d.State != fsm.AwaitingApproval || !awaitsEvidence(d) {
		return 0
	}
	age := time.Duration(now-e.At) * time.Millisecond
	if age.Abs() >= maxEvidenceWait { // a wrong clock must not hold messages back
		return 0
	}
	return maxEvidenceWait - age
}

// gateWarnings says for which changes of a waiting deployment the environment at its gate does not vouch.
func gateWarnings(d *fsm.Deployment) []string {
	if !d.State.Waiting() {
		return nil
	}
	warnings := planning.GateWarnings(d)
	if awaitsEvidence(d) {
		warnings = append(warnings, d.Gate().Environment+" has not served this commit so far")
	}
	return warnings
}
