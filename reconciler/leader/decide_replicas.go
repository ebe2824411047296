package leader

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
)

// replicaGraceMs is how long an activation waits for read replicas after the voters have staged.
const replicaGraceMs = 10_000

// stageOnReplicas has the available read replicas stage alongside the voters, so that all switch together. It reports
// whether a response is outstanding. A replica's result is never recorded: it cannot reject a version.
func stageOnReplicas(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) (outstanding bool) {
	if in.State.Settings().DryRun && op.Kind == fsm.Deploy {
		return false
	}
	for _, id := range in.Members {
		n := in.State.Node(id)
		if n == nil || n.Voter || !n.Available || slices.Contains(in.Voters, id) {
			continue
		}
		q := Question{Environment: env.Name, Operation: op.ID, Node: id}
		if a, ok := in.Answers[q]; !ok || a.Incarnation != n.Incarnation {
			d.Questions = append(d.Questions, q)
			outstanding = outstanding || !outOfService(in, env, op, n)
		}
	}
	return outstanding
}

// outOfService reports whether a replica lags and gets no requests, so that it need not switch with the others. A status
// from before the operation does not count, because the replica may have become ready since.
func outOfService(in Inputs, env *fsm.Environment, op *fsm.Operation, n *fsm.Node) bool {
	peer := in.Peers[n.ID]
	lags := nodecondition.Recorded(n, env.Name, env.Active).Condition().Lags()
	return lags && peer.Status.GetNotReady() && peer.clusterTime(peer.Status.GetNowMs()) > op.Begun
}

// awaitsReplicas reports whether an activation that the voters allow still waits for read replicas. A rollback never does.
func awaitsReplicas(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) bool {
	if op.Kind != fsm.Deploy {
		return false
	}
	staged := votersStagedAt(in.State.Deployment(op.DeploymentID))
	// Past the operation's deadline, a voter that came back would fail the deployment.
	until := min(staged+replicaGraceMs, op.Deadline)
	clockIsBehind := in.Now < staged-maxSkew.Milliseconds()
	if in.Now >= until || clockIsBehind || !stageOnReplicas(in, env, op, d) {
		return false
	}
	d.wakeAt(until)
	return true
}

// votersStagedAt returns when a deployment last entered the phase Activating, or 0. The time is replicated, so a new leader
// does not start the wait again.
func votersStagedAt(d *fsm.Deployment) int64 {
	if d == nil {
		return 0
	}
	for _, transition := range slices.Backward(d.History) {
		if transition.Phase == fsm.Activating {
			return transition.At
		}
	}
	return 0
}
