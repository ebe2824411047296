package incidents

import (
	"regexp"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// step is something that happens during an incident. do returns false if it does not apply now.
type step struct {
	name string
	do   func(*incident) bool
}

// commonSteps are played in every order, and rareSteps only in random sequences.
var (
	commonSteps = []step{
		{"commit", commits("")}, {"failing", commits(failing)},
		{"revert", (*incident).revert}, {"reset", (*incident).reset},
		{"approve", (*incident).approve}, {"stop", (*incident).stop}, {"expire", (*incident).expire},
		{"rollback", (*incident).rollBack}, {"lift", (*incident).liftHolds},
		{"pause", (*incident).togglePause}, {"stall", (*incident).toggleStall},
	}
	rareSteps = []step{
		{"invalid", commits(invalid)}, {"rejected", commits(rejected)}, {"readme", (*incident).readme},
		{"failover", (*incident).failover},
	}
	allSteps = slices.Concat(commonSteps, rareSteps)
)

// take plays a step, and lets the cluster react. It returns false if the step does not apply.
func (i *incident) take(name string) bool {
	before := i.steps
	i.steps = append(slices.Clip(before), name)
	if !allSteps[slices.IndexFunc(allSteps, func(s step) bool { return s.name == name })].do(i) {
		i.steps = before
		return false
	}
	i.reverted = slices.DeleteFunc(slices.Clone(i.reverted), func(c *commit) bool { return c.version == i.head.version })
	i.settle()
	expect(i.rollback == version{} || i.stalled || !i.rollbackApproved, "the rollback to %s has not happened", i.rollback)
	return true
}

func commits(with flaw) func(*incident) bool {
	return func(i *incident) bool {
		i.commit(version{number: len(i.commits) + 1, flaw: with})
		return true
	}
}

func (i *incident) readme() bool {
	i.commit(i.head.version)
	return true
}

func (i *incident) revert() bool {
	if i.head.parent == nil {
		return false
	}
	i.reverted = append(slices.Clip(i.reverted), i.head)
	i.commit(i.head.parent.version)
	return true
}

func (i *incident) reset() bool {
	if i.head.parent == nil {
		return false
	}
	i.reverted = append(slices.Clip(i.reverted), i.head)
	i.moveTo(i.head.parent)
	return true
}

func (i *incident) awaitsRollbackApproval() bool {
	return i.rollback != version{} && !i.rollbackApproved
}

// awaitingApproval returns the ids of the deployments that do, the newest last.
func (i *incident) awaitingApproval() []string {
	return slices.DeleteFunc(slices.Clone(i.env().Waiting), func(id string) bool { return i.state.Deployment(id).State != fsm.AwaitingApproval })
}

func (i *incident) approve() bool {
	var id string
	awaiting := i.awaitingApproval()
	switch {
	case i.awaitsRollbackApproval():
		id = i.env().Active.DeploymentID
		i.rollbackApproved = true
	case len(awaiting) > 0:
		id = awaiting[len(awaiting)-1]
		i.approved.add(i.commitOf(id).version)
	default:
		return false
	}
	i.decide(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: id}}})
	return true
}

// stop cancels a requested rollback, or else the newest deployment that is not live. It rejects one that awaits approval.
func (i *incident) stop() bool {
	var id string
	env := i.env()
	switch {
	case i.awaitsRollbackApproval():
		id = env.Active.DeploymentID
		i.rollback = version{}
	case len(env.Waiting) > 0:
		id = env.Waiting[len(env.Waiting)-1]
	case env.Operation != nil && env.Operation.Kind == fsm.Deploy:
		id = env.Operation.DeploymentID
	default:
		return false
	}
	i.stops(i.commitOf(id).version)
	if slices.Contains(i.awaitingApproval(), id) {
		i.decide(&pb.Payload{Command: &pb.Payload_Reject{Reject: &pb.RejectCommand{DeploymentId: id, Reason: "wrong"}}})
	} else {
		i.decide(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: id, Reason: "wrong"}}})
	}
	return true
}

// expire lets the time for all approvals pass.
func (i *incident) expire() bool {
	if i.stalled || (len(i.awaitingApproval()) == 0 && !i.awaitsRollbackApproval()) {
		return false
	}
	i.rollback = version{}
	for _, id := range i.awaitingApproval() {
		if i.state.Deployment(id).ApprovalExpires() > 0 { // not at a closed gate
			i.stops(i.commitOf(id).version)
		}
	}
	i.now += (2 * time.Hour).Milliseconds()
	i.failover()
	i.settle()
	expect(i.env().Operation == nil, "the request for a rollback has not expired")
	return true
}

var advisedTarget = regexp.MustCompile(`honua deployment rollback -e production --to (\S+)`)

// rollBack requests a rollback. If that is refused with a command, it runs that command.
func (i *incident) rollBack() bool {
	deploying := i.env().Operation != nil
	if i.rollback != (version{}) || (deploying && i.rules.rollbackApprovals) {
		return false
	}
	command := &pb.RollbackCommand{Environment: production, Reason: "wrong"}
	payload := &pb.Payload{Command: &pb.Payload_Rollback{Rollback: command}}
	refusal := i.request(payload)
	if refusal != nil && advisedTarget.MatchString(refusal.Message) {
		command.ToDeploymentId = advisedTarget.FindStringSubmatch(refusal.Message)[1]
		refusal = i.request(payload)
	}
	want := i.previousGood()
	// A short history promises one step back, and a rollback has used that.
	forgotten := i.rules.historyLimit > 0 && i.env().Active.Kind == fsm.Rollback
	if refusal != nil {
		expect(want == version{} || forgotten, "the rollback to %s is refused: %s", want, refusal.Message)
		return false
	}
	expect(want != version{}, "a rollback is accepted, although readers never had another good version")
	i.rollback = want
	i.rollbackApproved = !i.rules.rollbackApprovals
	return true
}

func (i *incident) liftHolds() bool {
	if len(slices.Collect(i.state.Holds(production))) == 0 {
		return false
	}
	i.refused = 0
	for _, id := range i.awaitingApproval() {
		if i.state.Deployment(id).Rewritten && !i.rules.approvals { // as documented, this approves a force push
			i.approved.add(i.commitOf(id).version)
		}
	}
	i.decide(&pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: production, LiftHold: true}}})
	return true
}

func (i *incident) togglePause() bool {
	i.paused = !i.paused
	if i.paused {
		i.decide(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: production, Reason: "incident"}}})
	} else {
		i.decide(&pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: production}}})
	}
	return true
}

func (i *incident) toggleStall() bool {
	i.stalled = !i.stalled
	return true
}

func (i *incident) failover() bool {
	i.planner = nil
	return true
}
