package sim

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// requestOnce checks that a request is executed only once, and that every
// repetition is answered with its first result (I3).
func (t *transition) requestOnce() {
	id := t.header.RequestID
	if id == "" {
		return
	}
	if refusal := t.result.Refusal; refusal != nil && (!refusal.Answers() || refusal.Reason == fsm.CodeRequestIDReused || refusal.Reason == fsm.CodeBadRequestID) {
		return
	}
	first, known := t.b.executions[id]
	switch {
	case !known && t.result.Replayed:
		t.broken("I3", "request %s is answered as repeated and was never executed", id)
	case !known:
		t.b.executions[id] = execution{index: t.index, result: t.result}
	case !t.result.Replayed:
		t.broken("I3", "request %s is executed at %d and again", id, first.index)
	case !sameResult(first.result, t.result):
		t.broken("I3", "request %s is answered with another result than at %d", id, first.index)
	}
}

func sameResult(a, b fsm.Result) bool {
	refusal := func(r fsm.Result) string {
		if r.Refusal == nil {
			return ""
		}
		return string(r.Refusal.Class) + "/" + string(r.Refusal.Reason)
	}
	return a.Index == b.Index && a.DeploymentID == b.DeploymentID && a.Sequence == b.Sequence && a.Value == b.Value && refusal(a) == refusal(b)
}

// acknowledged checks the result that a caller is told (I3). Every read that
// begins later has to include it.
func (b *book) acknowledged(r *request, result fsm.Result) {
	told := result
	r.result = &told
	if r.forgotten || (result.Refusal != nil && result.Refusal.Reason == fsm.CodeRequestIDReused) {
		return
	}
	first, known := b.executions[r.id]
	if known && !sameResult(first.result, result) {
		b.w.broken("I3", "request %s was executed at %d, and its caller was told something else", r.id, first.index)
	}
	b.acknowledgedAt(first.index)
}

// votes notes who approved what. It looks only at the commands, not at the state.
func (t *transition) votes() {
	who := t.header.Caller.GetIdentity()
	switch c := t.payload.GetCommand().(type) {
	case *pb.Payload_Approve:
		id := c.Approve.GetDeploymentId()
		if c.Approve.GetOverride() {
			t.b.overrides[id] = true
			return
		}
		t.vote(t.prev.Deployment(id), who, c.Approve.GetAcceptedKeys()...)
	case *pb.Payload_Retry:
		if c.Retry.GetOverride() {
			t.b.overrides[c.Retry.GetDeploymentId()] = true
		}
	case *pb.Payload_RequestPoll:
		env := t.prev.Environment(c.RequestPoll.GetEnvironment())
		if !c.RequestPoll.GetLiftHold() || env == nil {
			return
		}
		for _, id := range env.Waiting {
			if d := t.prev.Deployment(id); slices.Equal(d.ApprovalReasons, []string{fsm.ReasonRewritten}) {
				t.vote(d, who)
			}
		}
	}
}

func (t *transition) vote(d *fsm.Deployment, who string, accepted ...string) {
	if d != nil && d.State == fsm.AwaitingApproval {
		v := vote{approver: strings.ToLower(who), policy: d.Policy.Digest(), at: t.next.Now(), accepted: accepted}
		t.b.votes[d.ID] = append(t.b.votes[d.ID], v)
	}
}

// begins checks that nothing keeps a deployment from being applied (I5).
func (t *transition) begins(env *fsm.Environment, op *fsm.Operation) {
	d := t.prev.Deployment(op.DeploymentID)
	t.b.begun[op.ID] = true
	if d == nil {
		t.broken("I5", "deployment %s begins and is not there", op.DeploymentID)
	}
	if t.prev.Hold(env.Name, d.Digest) != nil {
		t.broken("I5", "deployment %s begins and is held", d.ID)
	}
	t.planIsTrue(env, d)
	t.policyChangeIsCritical(d)
	if t.b.overrides[d.ID] {
		return
	}
	if env.Pause != nil || t.prev.Meta().Freeze != nil {
		t.broken("I5", "deployment %s begins in a pause", d.ID)
	}
	if env.Head != "" && t.b.w.offBranch(env, d) {
		t.broken("I21", "deployment %s begins, and its commit has left the branch", d.ID)
	}
	t.headConfirmed(env, d)
	p := fsm.PolicyInForce(t.prev, env.Name)
	if p.After != nil {
		t.passes(env, d, p.After)
		t.passesTests(env, d)
	}
	if !gated(p, env, d) {
		return
	}
	need := max(1, int(p.MinimumApprovers))
	if given := t.approvers(d, p, ""); given < need {
		t.broken("I5", "deployment %s begins with %d of %d approvals", d.ID, given, need)
	}
	for _, key := range d.Review.ExplicitKeys() {
		if given := t.approvers(d, p, key); given < need {
			t.broken("I39", "deployment %s begins, and %d of %d people have accepted %s", d.ID, given, need, key)
		}
	}
}

// approvers counts the people who have approved a deployment under a policy, and have accepted a key unless that is "".
func (t *transition) approvers(d *fsm.Deployment, p *fsm.Policy, key string) int {
	approvers := map[string]bool{}
	for _, v := range t.b.votes[d.ID] {
		barred := p.ForbidAuthorApproval && t.involved(d, v.approver)
		if v.policy == p.Digest() && !barred && (key == "" || slices.Contains(v.accepted, key)) {
			approvers[v.approver] = true
		}
	}
	return len(approvers)
}

// gated reports whether a policy asks for approvals of a deployment.
func gated(p *fsm.Policy, env *fsm.Environment, d *fsm.Deployment) bool {
	risky := p.MinimumRisk != fsm.RiskNone && cmp.Or(d.DecidedRisk, d.Risk) >= p.MinimumRisk
	rewritten := d.Rewritten && p.ApproveRewrite
	afterRollback := env.AfterRollback && p.ApproveAfterRollback
	flagged := d.AfterReplaced || d.Corrected != "" || d.Held != "" // in format 13
	return p.RequiresApproval || risky || rewritten || afterRollback || flagged || len(d.Review.ExplicitKeys()) > 0
}

// involved reports whether a person wrote or requested a deployment. It compares
// the names in Git and those that the settings map them to.
func (t *transition) involved(d *fsm.Deployment, who string) bool {
	names := []string{d.InitiatedBy}
	for _, c := range d.Contributors {
		names = append(names, c.Name, c.Email, t.prev.Settings().Identities[strings.ToLower(c.Email)])
	}
	return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, who) })
}

// activation checks a new activation, which counts for all nodes (I1, I4, I5, I7,
// I13, I17).
func (t *transition) activation(was, is *fsm.Environment) {
	op := was.Operation
	a := is.Active
	if is.LastActivation != was.LastActivation+1 || a == nil || a.Index != is.LastActivation || t.payload.GetActivate() == nil {
		t.broken("I4", "%s went from activation %d to %d", is.Name, was.LastActivation, is.LastActivation)
	}
	if newest := t.b.newest(is.Name); a.Index != newest.index+1 && newest.epoch == a.Epoch {
		t.broken("I4", "%s gives index %d after %d", is.Name, a.Index, newest.index)
	}
	if op == nil || op.Gated || op.Digest != a.Digest {
		t.broken("I5", "%s activates what is not on its way", is.Name)
	}
	target := t.prev.Deployment(op.TargetID)
	if target == nil || target.Digest != a.Digest || target.Environment != is.Name {
		t.broken("I7", "%s activates %.7s for deployment %s", is.Name, a.Digest, op.TargetID)
	}
	switch op.Kind {
	case fsm.Deploy:
		if !t.b.begun[op.ID] {
			t.broken("I5", "deployment %s is activated and was never begun", op.DeploymentID)
		}
	case fsm.Rollback:
		if !t.b.completed[op.TargetID] {
			t.broken("I7", "%s is rolled back to %s, which never completed", is.Name, op.TargetID)
		}
	}
	t.everyoneStaged(op)
	if !t.b.heads[is.Name+"/"+a.Digest] {
		t.broken("I17", "%s activates a content that no head had", is.Name)
	}
	t.activatePolicy(is.Name, op)
	t.activated(is)
}

// activated notes an activation.
func (t *transition) activated(env *fsm.Environment) {
	a := env.Active
	last := t.b.newest(env.Name)
	noted := activation{epoch: a.Epoch, index: a.Index, deployment: a.DeploymentID, digest: a.Digest, commit: a.Commit, replaced: last.digest}
	if a.Kind == fsm.Rollback {
		noted.rollsForward = t.rollsForward(t.prev.Environment(env.Name))
		noted.condemns = !noted.rollsForward
	}
	t.b.activations[env.Name] = append(t.b.activations[env.Name], noted)
	t.b.w.count("activated by " + a.Kind.String())
}

// rollsForward reports whether an environment's rollback reverses the previous rollback.
func (t *transition) rollsForward(env *fsm.Environment) bool {
	op := env.Operation
	last := t.b.newest(env.Name)
	return !op.Automatic && last.condemns && last.replaced == op.Digest
}

// everyoneStaged checks that every available participant has staged the version,
// and a majority of the voters.
func (t *transition) everyoneStaged(op *fsm.Operation) {
	voters := t.payload.GetActivate().GetVoters()
	staged := 0
	for _, p := range op.Participants {
		n := t.prev.Node(p.NodeID)
		if p.Staged == fsm.AnswerYes && t.b.w.natures[op.Digest].rejects == p.NodeID {
			t.broken("staging", "%s counts as staged and rejected it", p.NodeID)
		}
		switch {
		case p.Staged == fsm.AnswerYes && slices.Contains(voters, p.NodeID):
			staged++
		case p.Abstained && (t.b.w.node(p.NodeID).fullUntil > 0 || t.b.w.disturbed):
		case p.Lagging && t.b.w.node(p.NodeID).throttled.operation >= op.ID:
			t.b.w.count("lagging nodes skipped")
		case p.Lagging && slices.Contains(t.prev.Environment(t.payload.GetActivate().GetEnvironment()).Skipped, p.NodeID):
			t.b.w.count("lagging nodes skipped again")
		case p.Lagging && t.mayBeSkipped(op, p):
			t.b.w.count("sick nodes skipped")
		case n != nil && n.Available && n.Incarnation == p.Incarnation && slices.Contains(voters, p.NodeID):
			t.broken("staging", "%s is available and has not staged it", p.NodeID)
		}
	}
	if staged*2 <= len(voters) {
		t.broken("staging", "%d of %d voters have staged it", staged, len(voters))
	}
}

// rewritten checks that a deployment is marked as rewritten if its branch no
// longer contains the deployed commit (I13).
func (t *transition) rewritten() {
	m := t.payload.GetCreateDeployment()
	env := t.prev.Environment(m.GetEnvironment())
	if m == nil || len(m.GetProblems()) > 0 || env == nil || env.Active == nil {
		return
	}
	deployed := env.SyncedCommit
	if deployed == "" {
		deployed = env.Active.Commit
	}
	if t.b.w.git.relation(m.GetCommit(), deployed) == gitsync.Rewritten && !t.next.Deployment(t.result.DeploymentID).Rewritten {
		t.broken("I13", "commit %.7s forgets %.7s, and its record does not say so", m.GetCommit(), deployed)
	}
}
