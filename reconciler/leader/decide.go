package leader

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Decide decides what the leader does next. It is pure: equal inputs, equal decisions. Its proposals are fenced by the
// environment's sequence and the term, so that a decision on an old state is refused, not executed (I10).
//
// All steps see the same state. Their order matters only among proposals with the same key, of which the first is made.
// The others are decided again on the state that results from it.
func Decide(in Inputs) Decisions {
	d := Decisions{now: in.Now, upcoming: map[string]string{}}
	if in.State.Settings() == nil { // the cluster is still being founded
		return d
	}

	// These record what the decisions about environments rest on, so they never wait for one of those. Each has keys
	// of its own.
	decideNodes(in, &d)    // which voters can stage a version
	decideFormat(in, &d)   // which rules all nodes know
	decideClock(in, &d)    // the time of gates and timeouts
	decideSettings(in, &d) // the environments, and their default policies
	decideFreeze(in, &d)   // the end of a pause of all environments
	decideHeads(in, &d)    // a new head, which stops waiting deployments until they are checked against it (I21)

	for env := range in.State.Environments() {
		if !env.Retired && !in.deciding(env.Name) {
			decideEnvironment(in, env, &d)
		}
	}

	// These concern several environments, or none, so they also run while a decision about one is in progress.
	decideGates(in, &d)        // manifests and the time, for the environments on both sides of a gate
	decideReservations(in, &d) // disk space, which all environments share
	decideDetach(in, &d)       // the data files that the state still has from before format 4
	decidePolls(in, &d)        // one record for a branch, once the findings of its environments are settled
	decideFaults(in, &d)       // one fault for a branch, if all its environments have it
	decideOutages(in, &d)      // the loss of a node or of the Git server
	return d
}

// decideEnvironment decides the next step of one environment. The steps that change its deployments share one key.
func decideEnvironment(in Inputs, env *fsm.Environment, d *Decisions) {
	d.upcoming[env.Name] = ""
	// A pause expires under a key of its own, so that a busy environment cannot prolong it.
	decidePause(in, env, d)
	// Before decideWaiting, so that no deployment begins until it is compared with the head (I21, I40).
	decideComparison(in, env, d)
	// Health and trials depend on the time, so they are recorded whether or not an operation is in progress.
	decideHealth(in, env, d)
	decideTrials(in, env, d)
	// An environment has one operation at a time. It goes before the conclusions, so that none of them delays a rollback.
	if env.Operation != nil {
		decideOperation(in, env, d)
	}
	// No deployment begins or expires with an outdated review (I5, I39).
	if decideConclusions(in, env, d) && env.Operation == nil {
		decideWaiting(in, env, d)
	}
	// After the operation and the waiting deployments, so that a stream of commits cannot starve them.
	decideCandidate(in, env, d)
	// New plans and checks of ancestry may need Git, so they run in the background, and propose their results later.
	decideReviews(in, env, d)
}

func decideFreeze(in Inputs, d *Decisions) {
	decideExpiry(in, in.State.Meta().Freeze, "freeze", "", d)
}

func decidePause(in Inputs, env *fsm.Environment, d *Decisions) {
	decideExpiry(in, env.Pause, "pause/"+env.Name, env.Name, d)
}

// decideExpiry ends each person's pause at its time. pause may be nil.
func decideExpiry(in Inputs, pause *fsm.Pause, key, environment string, d *Decisions) {
	for _, p := range pause.All() {
		switch {
		case p.Until == 0:
		case in.ClockTrusted && in.Now >= p.Until:
			d.propose(key, &pb.Payload{Command: &pb.Payload_ExpirePause{ExpirePause: &pb.ExpirePause{Environment: environment}}})
			return
		default:
			d.wakeAt(p.Until)
		}
	}
}

// decideOperation decides the next step of the operation that is in progress.
func decideOperation(in Inputs, env *fsm.Environment, d *Decisions) {
	op := env.Operation
	switch op.Phase {
	case fsm.PhaseNone:
		if op.Gated && op.Deadline > 0 {
			d.wakeAt(op.Deadline)
			if in.overdue(op) {
				expire(env, op.DeploymentID, d)
			}
		}
		if _, captured := operationCaptures(in, env); captured && !op.Gated {
			begin(in, env, op.DeploymentID, d)
		}
	case fsm.Staging:
		decideStaging(in, env, op, d)
	case fsm.Activating:
		decideActivation(in, env, op, d)
	case fsm.Verifying:
		decideVerification(in, env, op, d)
	}
}

// begin proposes staging on the voters that are available, if they are a majority.
func begin(in Inputs, env *fsm.Environment, deploymentID string, d *Decisions) {
	m := &pb.BeginStaging{
		Environment: env.Name, ExpectedSequence: env.Sequence, DeploymentId: deploymentID, Voters: in.Voters,
	}
	for _, id := range in.Voters {
		if n := in.State.Node(id); n != nil && n.Available {
			m.Participants = append(m.Participants, &pb.ParticipantValue{NodeId: id, Incarnation: n.Incarnation})
		}
	}
	if len(m.GetParticipants())*2 > len(in.Voters) {
		in.reviewer().AddToBeginning(m)
		d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: m}})
	}
}

func decideStaging(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) {
	m := &pb.RecordStaging{Environment: env.Name, ExpectedSequence: env.Sequence, Operation: op.ID}
	responses, complete := collectResponses(in, env, op, false, d)
	stageOnReplicas(in, env, op, d)
	m.Lagging, m.Answers = decideSkips(in, env, responses, d)
	skips := len(m.GetLagging()) > 0
	m.Deadline = in.overdue(op)
	for _, p := range op.Participants {
		m.Services = max(m.GetServices(), in.Answers[Question{env.Name, op.ID, p.NodeID, false}].Services)
	}
	if complete || skips || m.GetDeadline() || endsWait(op, m) {
		d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: m}})
		return
	}
	d.wakeAt(op.Deadline)
}

// endsWait reports whether responses have to be recorded although others are missing. Until the state knows of a
// rejection, or of a majority that has staged, progress with data files extends the deadline, and no lagging voter is
// skipped.
func endsWait(op *fsm.Operation, m *pb.RecordStaging) bool {
	hasSlowNodes := len(op.Progress) > 0 || len(m.GetLagging()) > 0
	return hasSlowNodes && slices.ContainsFunc(m.GetAnswers(), func(a *pb.AnswerValue) bool { return !recorded(op, a) })
}

// collectResponses returns the participants' responses, and whether they are complete. It requests those that count and are
// missing.
func collectResponses(in Inputs, env *fsm.Environment, op *fsm.Operation, verify bool, d *Decisions) ([]*pb.AnswerValue, bool) {
	var responses []*pb.AnswerValue
	complete := true
	for _, p := range op.Participants {
		q := Question{Environment: env.Name, Operation: op.ID, Node: p.NodeID, Verify: verify}
		if a, ok := in.Answers[q]; ok && a.Incarnation == p.Incarnation {
			responses = append(responses, &pb.AnswerValue{
				NodeId: p.NodeID, Incarnation: p.Incarnation, Accepted: a.Accepted, Abstained: a.Abstained, Problems: limitProblems(a.Problems),
			})
			continue
		}
		if recordedResponse(p, verify) == fsm.AnswerNone && in.State.Participates(&p) {
			d.Questions = append(d.Questions, q)
			complete = false
		}
	}
	return responses, complete
}

func decideActivation(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) {
	uses, captured := operationCaptures(in, env)
	if captured && in.State.MayActivate(op, in.Voters) == nil {
		if !rowsPass(in, env, op, d) || awaitsReplicas(in, env, op, d) {
			return
		}
		m := &pb.Activate{Environment: env.Name, ExpectedSequence: env.Sequence, Operation: op.ID, Voters: in.Voters, Captures: uses}
		m.Lifted, m.Restrictions = changedRestrictions(in.versions, in.State, env, op)
		addPolicyComparison(m, in.State, env, op)
		addWithheld(m, in, env, op)
		m.ChangeLimits = changeLimitsOf(in, env, op)
		addUndoneLayers(m, in.versions, in.State, env, op)
		addLayers(m, in.versions, in.State, env, op)
		d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_Activate{Activate: m}})
		return
	}
	// A participant that was unavailable when the others staged may be back by now.
	m := &pb.RecordStaging{Environment: env.Name, ExpectedSequence: env.Sequence, Operation: op.ID}
	responses, _ := collectResponses(in, env, op, false, d)
	m.Lagging, responses = decideSkips(in, env, responses, d)
	m.Answers = slices.DeleteFunc(responses, func(a *pb.AnswerValue) bool { return recorded(op, a) })
	m.Answers = append(m.Answers, lateVoters(in, env, op, d)...)
	m.Deadline = in.overdue(op)
	if len(m.GetAnswers()) > 0 || len(m.GetLagging()) > 0 || m.GetDeadline() {
		d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: m}})
		return
	}
	d.wakeAt(op.Deadline)
}

// lateVoters returns the voters that became available after staging began, and have staged the version since. It
// calls those that were not called yet. The original participants may no longer be a majority.
func lateVoters(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) []*pb.AnswerValue {
	var joined []*pb.AnswerValue
	for _, id := range in.Voters {
		n := in.State.Node(id)
		if n == nil || !n.Available || slices.ContainsFunc(op.Participants, func(p fsm.Participant) bool {
			return p.NodeID == id && p.Incarnation == n.Incarnation
		}) {
			continue
		}
		q := Question{Environment: env.Name, Operation: op.ID, Node: id, Verify: false}
		a, ok := in.Answers[q]
		switch {
		case !ok || a.Incarnation != n.Incarnation:
			d.Questions = append(d.Questions, q)
		case a.Accepted:
			joined = append(joined, &pb.AnswerValue{NodeId: id, Incarnation: n.Incarnation, Accepted: true})
		}
	}
	return joined
}

// recorded reports whether the state already has a node's staging result.
func recorded(op *fsm.Operation, a *pb.AnswerValue) bool {
	want := fsm.AnswerNo
	if a.GetAccepted() {
		want = fsm.AnswerYes
	}
	return slices.ContainsFunc(op.Participants, func(p fsm.Participant) bool {
		return p.NodeID == a.GetNodeId() && p.Staged == want
	})
}

func decideVerification(in Inputs, env *fsm.Environment, op *fsm.Operation, d *Decisions) {
	m := &pb.FinishDeployment{Environment: env.Name, ExpectedSequence: env.Sequence, Operation: op.ID}
	responses, complete := collectResponses(in, env, op, true, d)
	m.Answers = responses
	if op.Kind == fsm.Rollback { // a deployment waits for every node, because any failure can start a rollback
		m.Lagging, m.Answers = decideSkips(in, env, responses, d)
	}
	m.Deadline = in.overdue(op)
	if complete || len(m.GetLagging()) > 0 || m.GetDeadline() {
		d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: m}})
		return
	}
	d.wakeAt(op.Deadline)
}
