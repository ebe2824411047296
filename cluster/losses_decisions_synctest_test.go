package cluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// This is the judge of I3's last sentence: no lost decision stays unreported, and nothing else is reported as one. It goes
// by what the nodes have served and by the cluster's history, and never reads a journal.

// activation identifies one across histories, because the lab never uses the id of a deployment twice. Only a rollback
// can repeat a lost activation exactly, and the cluster has then lost nothing that readers would notice.
type activation struct {
	index      uint64
	deployment string
}

func (a activation) isIn(state *fsm.State) bool {
	recorded := state.Activation(labEnvironment, a.index)
	return recorded != nil && recorded.DeploymentID == a.deployment
}

// isReportedIn reports whether the audit log has the loss of an activation.
func (a activation) isReportedIn(state *fsm.State) bool {
	for record := range state.Audit(1) {
		names := record.Object == a.deployment && strings.Contains(record.Reason, fmt.Sprintf("activation %d,", a.index))
		if record.Action == "environment.decision_lost" && names {
			return true
		}
	}
	return false
}

// servedActivation returns what a machine's newest process serves, or served when it ended.
func (m *machine) servedActivation() (served activation) {
	for _, s := range m.reconciler.Serves() {
		served = activation{s.ActivationIndex, s.DeploymentID}
	}
	return served
}

func servedActivations(machines []*machine) (served []activation) {
	for _, m := range machines {
		served = append(served, m.servedActivation())
	}
	return served
}

// lossReports collects the reports of the control loops while disks are reverted.
type lossReports struct {
	mu       sync.Mutex
	expected bool
	reported []activation
}

// expect begins or ends a time in which reports may be right, and returns those since the last call.
func (l *lossReports) expect(expected bool) []activation {
	l.mu.Lock()
	defer l.mu.Unlock()
	reported := l.reported
	l.expected = expected
	l.reported = nil
	return reported
}

// judgeLossReport sees each report after it was proposed. Unless disks were reverted, the cluster must not record one.
func (r *lossRun) judgeLossReport(reported activation) {
	r.lossReports.mu.Lock()
	defer r.lossReports.mu.Unlock()
	if r.lossReports.expected {
		r.lossReports.reported = append(r.lossReports.reported, reported)
	} else if leader := r.leaderInUse(); leader != nil && reported.isReportedIn(leader.Store().State()) {
		r.report("I3: no disk was reverted, but the cluster records the loss of activation %v", reported)
	}
}

// judgeLostDecisions runs once all nodes have one history again. served is what they served while they had two. A node may
// report an activation that the revert has undone even if the cluster has repeated it since, and the cluster ignores that.
func (r *lossRun) judgeLostDecisions(served, undone []activation) {
	state := func() *fsm.State { return r.someLeader().node.Store().State() }
	history := state()
	lost := slices.DeleteFunc(served, func(a activation) bool { return a.index == 0 || a.isIn(history) })
	r.note("the cluster has lost the activations %v", lost)
	r.await(30*time.Second, fmt.Sprintf("I3: the lost activations %v are reported", lost), func() bool {
		return !slices.ContainsFunc(lost, func(a activation) bool { return !a.isReportedIn(state()) })
	})
	r.sleep(3 * time.Second) // several nodes may report the same loss
	for _, reported := range r.lossReports.expect(false) {
		if reported.isIn(history) && !slices.Contains(undone, reported) {
			r.report("I3: activation %v is reported as lost, and the cluster has it", reported)
		}
	}
	env := state().Environment(labEnvironment)
	if env.DecisionLost() != (len(lost) > 0) {
		r.report("I3: the lost activations are %v, and the environment's pause is %+v", lost, env.Pause)
	}
	for _, m := range r.machines {
		if env.Active != nil && m.servedActivation() != (activation{env.Active.Index, env.Active.DeploymentID}) {
			r.report("I3: %s serves %v, and does not follow the cluster to activation %d", m, m.servedActivation(), env.Active.Index)
		}
	}
	if len(lost) > 0 {
		r.lostDecisions++
	}
}
