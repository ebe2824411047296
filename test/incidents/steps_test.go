package incidents

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// step is something that happens during an incident. do returns false if it does not apply now.
type step struct {
	name string
	do   func(*incident) bool
}

// commonSteps are played in every order, and rareSteps only in random sequences.
var (
	commonSteps = []step{
		{"commit", commits("")}, {"failing", commits(failing)}, {"title", edits(title)}, {"readme", edits(readme)},
		{"access", (*incident).toggleAccess},
		{"revert", (*incident).revert}, {"revert-earlier", (*incident).revertEarlier}, {"reset", (*incident).reset},
		{"approve", (*incident).approve}, {"rerun", (*incident).rerun}, {"stop", (*incident).stop}, {"expire", (*incident).expire},
		{"rollback", (*incident).rollBack}, {"forward", (*incident).rollForward}, {"lift", (*incident).liftHolds},
		{"pause", (*incident).togglePause}, {"job-pause", (*incident).jobPauses}, {"job-resume", (*incident).jobResumes},
		{"stall", (*incident).toggleStall}, {"restore", (*incident).restore}, {"untag", (*incident).deleteTag},
	}
	rareSteps = []step{
		{"invalid", commits(invalid)}, {"rejected", commits(rejected)}, {"elsewhere", (*incident).commitElsewhere},
		{"job-overrun", (*incident).jobOutlastsItsPause}, {"backup", (*incident).backUp}, {"failover", (*incident).failover},
		{"retry", (*incident).retry},
	}
	allSteps = slices.Concat(commonSteps, rareSteps)
)

// take plays a step, and lets the cluster react. It returns false if the step does not apply.
func (i *incident) take(name string) bool {
	before := i.steps
	head := i.headVersion()
	i.steps = append(slices.Clip(before), name)
	if !allSteps[slices.IndexFunc(allSteps, func(s step) bool { return s.name == name })].do(i) {
		i.steps = before
		return false
	}
	i.seesHeadMove(head, i.head.version)
	i.settle()
	expect((i.env().Pause != nil) == (len(i.paused) > 0), "the pause is %v, and should be that of %q", i.env().Pause, i.paused)
	expect(i.rollback == version{} || i.stalled || !i.rollbackApproved, "the rollback to %s has not happened", i.rollback)
	return true
}

// edited returns the head's version with a new revision of one part.
func (i *incident) edited(p part) version {
	v := i.headVersion()
	v.revisions[p] = len(i.commits) + 1
	return v
}

func commits(with flaw) func(*incident) bool {
	return func(i *incident) bool {
		v := i.edited(data)
		v.flaw = with
		i.commit(v)
		return true
	}
}

func edits(p part) func(*incident) bool {
	return func(i *incident) bool {
		i.commit(i.edited(p))
		return true
	}
}

func (i *incident) toggleAccess() bool {
	v := i.head.version
	v.revisions[access] = 1 - v.revisions[access]
	i.commit(v)
	return true
}

func (i *incident) commitElsewhere() bool {
	i.commit(i.head.version)
	return true
}

// revertEarlier reverts the commit before the head, unless that changed nothing, or the head conflicts with it.
func (i *incident) revertEarlier() bool {
	mistake := i.head.parent
	if mistake == nil || mistake.parent == nil {
		return false
	}
	v := i.head.version
	for p := range partCount {
		changed := mistake.version.revisionOf(p)
		switch {
		case changed == mistake.parent.version.revisionOf(p):
		case changed != v.revisionOf(p):
			return false
		default:
			v = v.with(p, mistake.parent.version)
		}
	}
	if v == i.head.version {
		return false
	}
	i.commit(v)
	return true
}

func (i *incident) revert() bool {
	if i.head.parent == nil {
		return false
	}
	i.reverted.add(i.head)
	i.commit(i.head.parent.version)
	return true
}

func (i *incident) reset() bool {
	if i.head.parent == nil {
		return false
	}
	i.reverted.add(i.head)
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
		i.approves(i.commitOf(id).version, i.planOf(id))
	default:
		return false
	}
	i.decide(i.approval(id))
	return true
}

// rerun repeats the approval of the served commit, as its release pipeline would. That matters only beside a rollback.
func (i *incident) rerun() bool {
	if !i.awaitsRollbackApproval() {
		return false
	}
	served := i.env().Active
	command := &pb.ApproveCommand{DeploymentId: served.DeploymentID, ExpectedCommit: served.Commit}
	_ = i.requestAs(job, &pb.Payload{Command: &pb.Payload_Approve{Approve: command}}) // only its effect matters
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
	i.undoneRevisions.add(i.commitOf(id).version.changes(i.served)...)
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
	i.wait(2 * time.Hour)
	expect(i.env().Operation == nil, "the request for a rollback has not expired")
	return true
}

var advisedTarget = regexp.MustCompile(`honua deployment rollback -e production --to (\S+)`)

func (i *incident) mayRollBack() bool {
	deploying := i.env().Operation != nil
	return i.rollback == version{} && (!deploying || !i.rules.rollbackApprovals)
}

// rollBack requests a rollback. If that is refused with a command, it runs that command.
func (i *incident) rollBack() bool {
	if !i.mayRollBack() {
		return false
	}
	command := &pb.RollbackCommand{Environment: production, Reason: "wrong"}
	payload := &pb.Payload{Command: &pb.Payload_Rollback{Rollback: command}}
	refusal := i.request(payload)
	if refusal != nil && advisedTarget.MatchString(refusal.Message) {
		command.ToDeploymentId = advisedTarget.FindStringSubmatch(refusal.Message)[1]
		refusal = i.request(payload)
	}
	want := i.rollbackTarget()
	// A short history promises one step back, and a rollback has used that. After a restore, that step can be condemned too.
	stepIsCondemned := i.restored.has(i.had[len(i.had)-2])
	forgotten := i.rules.historyLimit > 0 && (i.steppedBack || stepIsCondemned)
	if refusal != nil {
		expect(want == version{} || forgotten, "the rollback to %s is refused: %s", want, refusal.Message)
		return false
	}
	expect(want != version{}, "a rollback is accepted, although readers never had another good version")
	if forgotten && i.commitOf(i.env().Operation.TargetID).version.looksLike(i.served) {
		want = i.previousGood()
	}
	i.expectsRollback(want, manual)
	return true
}

// rollForward takes back the latest rollbacks after a false alarm, by naming the deployment that the first of them undid.
func (i *incident) rollForward() bool {
	if !i.mayRollBack() || len(i.undone) == 0 || i.undone[0].left.flaw != "" {
		return false
	}
	left := i.undone[0].left
	for d := range i.state.Deployments(production) {
		if d.EverCompleted && i.lookup(d.Commit).version == left {
			command := &pb.RollbackCommand{Environment: production, ToDeploymentId: d.ID, Reason: "false alarm"}
			if refusal := i.request(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: command}}); refusal != nil {
				expect(i.rules.historyLimit > 0, "the return to %s is refused: %s", left, refusal.Message)
				return false
			}
			i.expectsRollback(left, forward)
			return true
		}
	}
	expect(i.rules.historyLimit > 0, "the history lacks %s", left)
	return false
}

// retry deploys the head again after its rollback.
func (i *incident) retry() bool {
	d := i.state.Deployment(i.env().CurrentID)
	if d.State != fsm.RolledBack || d.Commit != i.head.id || i.env().Operation != nil {
		return false
	}
	i.refused.remove(i.head.version)
	return i.request(&pb.Payload{Command: &pb.Payload_Retry{Retry: &pb.RetryCommand{DeploymentId: d.ID}}}) == nil
}

func (i *incident) liftHolds() bool {
	if len(slices.Collect(i.state.Holds(production))) == 0 {
		return false
	}
	i.lifted = true
	i.refused = nil
	i.restored = nil
	for _, id := range i.awaitingApproval() {
		if i.state.Deployment(id).Rewritten && !i.rules.approvals { // as documented, this approves a force push
			i.approved.add(i.commitOf(id).version)
		}
	}
	i.decide(&pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: production, LiftHold: true}}})
	return true
}

// togglePause pauses for longer than any incident lasts, or ends that pause.
func (i *incident) togglePause() bool {
	if i.paused.has(onCall) {
		i.resume(onCall)
	} else {
		i.pause(onCall, i.now+(1000*time.Hour).Milliseconds())
	}
	return true
}

func (i *incident) jobPauses() bool {
	if i.paused.has(job) {
		return false
	}
	i.pause(job, 0)
	return true
}

// jobResumes also applies if the job has no pause, as in a cleanup trap.
func (i *incident) jobResumes() bool {
	if len(i.paused) == 0 {
		return false
	}
	i.resume(job)
	return true
}

func (i *incident) jobOutlastsItsPause() bool {
	if i.stalled { // staging would time out
		return false
	}
	i.pause(job, i.now+time.Minute.Milliseconds())
	i.paused.remove(job)
	i.wait(2 * time.Minute)
	return true
}

func (i *incident) pause(caller string, until int64) {
	i.pauses(caller)
	i.decideAs(caller, &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: production, Reason: "work", UntilMs: until}}})
}

func (i *incident) resume(caller string) {
	i.resumes(caller)
	i.decideAs(caller, &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: production}}})
}

// backup is a state, with what the operator knew at its time.
type backup struct {
	state   *fsm.State
	history history
	ledger  ledger
}

func (i *incident) backUp() bool {
	if i.env().Operation != nil {
		return false
	}
	i.backup = &backup{i.state, i.history, i.ledger}
	return true
}

func (i *incident) restore() bool {
	if i.mayHaveForgottenRollbacks() {
		return false
	}
	i.restoreBackup()
	i.seesRestore(i.backup.history)
	if i.restored.has(i.served) {
		expect(strings.Contains(i.api.advice(i), "rollback_undone"), "%s returns after its rollback, and status does not say so", i.served)
	}
	return true
}

func (i *incident) restoreBackup() {
	var file bytes.Buffer
	expect(fsm.WriteSnapshot(&file, i.backup.state) == nil, "the backup cannot be written")
	digest := fmt.Sprintf("%x", sha256.Sum256(file.Bytes()))
	upload := &pb.StoreBackup{UploadId: "backup", Digest: digest, Total: 1, Data: file.Bytes()}
	i.decide(&pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: upload}})
	command := &pb.RestoreBackup{UploadId: "backup", Digest: digest, Reason: "lost"}
	i.decide(&pb.Payload{Command: &pb.Payload_RestoreBackup{RestoreBackup: command}})
	i.decideAs("whoever restores", &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{All: true}}})
}

// deleteTag deletes the tag of the served release, and checks that `environment wait` does not succeed for the previous
// release. The tag is back at the next poll.
func (i *incident) deleteTag() bool {
	earlier := i.head.parent
	if !i.rules.tags || earlier == nil || i.env().Active.Commit != i.head.id || earlier.version == i.served {
		return false
	}
	i.settle() // a fork has no leader yet
	poll := i.watcher.Begin(i.state)
	poll.Head = earlier.id
	i.decider.Polled(poll, []*leader.Candidate{{
		Environment: production, Branch: branch, Commit: earlier.id, BasedOn: i.env().Active.Digest,
		Code: gitsync.Code(gitsync.ErrTagNotFound), Err: "the deployed tag is gone",
	}})
	i.work()
	succeeds := i.api.commitState(i, earlier) == pb.CommitState_COMMIT_STATE_SERVED
	expect(!succeeds, "waiting for %s succeeds, while readers get the withdrawn %s", earlier.version, i.served)
	return true
}

func (i *incident) toggleStall() bool {
	i.stalled = !i.stalled
	return true
}

func (i *incident) failover() bool {
	i.decider = nil
	return true
}
