package incidents

import (
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ledgerSteps returns what can happen while the ledger watches, by name. A step returns false if it does not apply.
func ledgerSteps() map[string]func(*incident) bool {
	steps := map[string]func(*incident) bool{
		"north": edits(data), "south": edits(sibling), "title": edits(title), "feed": edits(feed), "rename": edits(name),
		"extra": edits(extra), "move": edits(moved), "own": edits(own), "wide": edits(wide), "typo": (*incident).toggleTypo,
		"remove": commitsEarlier(extra, func(*incident) version { return version{} }),
		"undo":   commitsEarlier(data, func(i *incident) version { return i.servedIn(production) }),
		"unfeed": commitsEarlier(feed, func(i *incident) version { return i.servedIn(production) }),
		"again":  (*incident).commitRefusedAgain, "revert": (*incident).revert,
		"backup": (*incident).backUp, "restore": (*incident).restoreForLedger, "upgrade": (*incident).upgrade,
		"wait": (*incident).waitForTrial,
	}
	for e, environment := range chain {
		for verb, do := range map[string]func(*incident, int) bool{
			"ann": acceptsAs("ann"), "bob": acceptsAs("bob"), "job": (*incident).jobApproves, "override": (*incident).overrideIn,
			"stop": stops(""), "narrow": stops("a"), "retry": (*incident).retryIn, "pause": (*incident).togglePauseIn,
			"rollback": rollsBack(1), "far": rollsBack(2), "return": (*incident).returnIn, "end": (*incident).endHoldsIn,
		} {
			steps[verb+"-"+environment] = func(i *incident) bool { return do(i, e) }
		}
	}
	return steps
}

// takeAudited plays a step, and lets the cluster react.
func (i *incident) takeAudited(word string) {
	i.settle()
	do, known := ledgerSteps()[word]
	if !known {
		do, known = testSteps()[word]
	}
	expect(known, "there is no step %q", word)
	if !do(i) {
		return
	}
	i.steps = append(slices.Clip(i.steps), word)
	i.settle()
	i.noteRevertedFeeds()
}

func (i *incident) scene(state *fsm.State) scene {
	now := scene{head: i.head.version}
	for e, environment := range chain {
		if env := state.Environment(environment); env != nil && env.Active != nil {
			now.served[e] = i.lookup(env.Active.Commit).version
		}
	}
	return now
}

func (i *incident) approversIn(e int) int {
	if i.rules.twoApprovers && chain[e] == production {
		return 2
	}
	return 1
}

// showLedger lets the ledger see what a command has deployed.
func (i *incident) showLedger(previous *fsm.State) {
	for e, environment := range chain {
		before := previous.Environment(environment)
		after := i.state.Environment(environment)
		if before == nil || before.LastActivation == after.LastActivation {
			continue
		}
		if environment == staging {
			i.ci.served = append(slices.Clip(i.ci.served), i.servedIn(staging))
		}
		if after.Active.Kind == fsm.Deploy && environment == production && i.rules.tested {
			i.judgeTests(after.Active.DeploymentID, i.scene(previous).served[e], i.servedIn(production))
		}
		if after.Active.Kind == fsm.Deploy {
			i.ledger.seesDeployed(placed{e, i.servedIn(environment)}, i.scene(previous), i.approversIn(e))
		}
	}
}

// waitingIn returns the deployments that wait in an environment, the newest first.
func (i *incident) waitingIn(e int) (waiting []*fsm.Deployment) {
	for _, id := range slices.Backward(i.state.Environment(chain[e]).Waiting) {
		waiting = append(waiting, i.state.Deployment(id))
	}
	return waiting
}

func (i *incident) awaitingIn(e int) []*fsm.Deployment {
	return slices.DeleteFunc(i.waitingIn(e), func(d *fsm.Deployment) bool { return d.State != fsm.AwaitingApproval })
}

// noteRevertedFeeds refuses the feed of each waiting deployment, if Git has it as it is served.
func (i *incident) noteRevertedFeeds() {
	now := i.scene(i.state)
	for e := range chain {
		for _, d := range i.waitingIn(e) {
			v := i.commitOf(d.ID).version
			served := now.served[e].revisions[feed]
			if v.revisions[feed] == served || now.head.revisions[feed] != served || now.head.flaw == invalid || d.InitiatedBy != fsm.Watcher {
				continue
			}
			r := entry{environment: e, reason: "was reverted", content: v.layers(chain[e])["f"].files["f.geojson"]}
			if !slices.ContainsFunc(i.ledger.entries, func(other entry) bool { return other.environment == e && other.content == r.content }) {
				i.ledger.entries.add(r)
			}
		}
	}
}

// commitsEarlier commits one part as another version has it.
func commitsEarlier(p part, other func(*incident) version) func(*incident) bool {
	return func(i *incident) bool {
		v := i.head.version
		v.revisions[p] = other(i).revisions[p]
		if v == i.head.version {
			return false
		}
		i.commit(v)
		return true
	}
}

// commitRefusedAgain commits the data files of the version that was refused first, as a supplier does who delivers an old export.
func (i *incident) commitRefusedAgain() bool {
	v := i.head.version
	for _, p := range []part{data, sibling, feed, extra, wide} {
		v.revisions[p] = i.ledger.first.revisions[p]
	}
	if i.ledger.refusals == 0 || v == i.head.version {
		return false
	}
	i.commit(v)
	return true
}

// reads notes that a person has read the reasons of a deployment, and accepts them.
func (i *incident) reads(person string, e int, d *fsm.Deployment) {
	sentences := d.Held
	if d.Review != nil {
		for _, reason := range d.Review.Reasons {
			sentences += reason.Message + "\n"
		}
	}
	p := placed{e, i.commitOf(d.ID).version}
	i.ledger.acceptances.add(&acceptance{placed: p, person: person, sentences: sentences, head: i.head.version, refusals: i.ledger.refusals})
}

// acceptsAs lets a person approve the newest deployment that awaits that.
func acceptsAs(person string) func(*incident, int) bool {
	return func(i *incident, e int) bool {
		awaiting := i.awaitingIn(e)
		if len(awaiting) == 0 {
			return false
		}
		i.reads(person, e, awaiting[0])
		i.decideAs(person, i.approval(awaiting[0].ID))
		return true
	}
}

// jobApproves lets a job approve its commit. It reads nothing, so only its effect matters.
func (i *incident) jobApproves(e int) bool {
	awaiting := i.awaitingIn(e)
	if len(awaiting) == 0 {
		return false
	}
	command := &pb.ApproveCommand{DeploymentId: awaiting[0].ID, ExpectedCommit: awaiting[0].Commit}
	_ = i.requestAs(job, &pb.Payload{Command: &pb.Payload_Approve{Approve: command}})
	return true
}

// overrideIn lets an admin start the newest deployment. That counts for all approvers.
func (i *incident) overrideIn(e int) bool {
	waiting := i.waitingIn(e)
	if len(waiting) == 0 {
		return false
	}
	i.reads(onCall, e, waiting[0])
	i.reads("the second role of "+onCall, e, waiting[0])
	payload := i.approval(waiting[0].ID)
	payload.GetApprove().Override = true
	payload.GetApprove().Reason = "urgent"
	i.decide(payload)
	return true
}

// stops cancels the newest deployment that waits. only narrows the refusal to a layer, or is "".
func stops(only string) func(*incident, int) bool {
	return func(i *incident, e int) bool {
		waiting := i.waitingIn(e)
		if len(waiting) == 0 {
			return false
		}
		refused := i.commitOf(waiting[0].ID).version
		served := i.servedIn(chain[e])
		if _, differs := editsOf(e, served, refused)[only]; only != "" && (!differs || !i.state.FormatEnabled(format.Reviews)) {
			return false
		}
		reason := i.ledger.newReason()
		i.ledger.refuse(entry{environment: e, reason: reason, version: refused}, served, only)
		command := &pb.CancelCommand{DeploymentId: waiting[0].ID, Reason: reason, Layers: strings.Fields(only)}
		i.decide(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: command}})
		return true
	}
}

// completedWith returns the newest deployment that readers got with a version, or nil.
func (i *incident) completedWith(e int, v version) *fsm.Deployment {
	for d := range i.state.Deployments(chain[e]) {
		if d.EverCompleted && i.commitOf(d.ID).version == v && i.state.Version(d.Digest) != nil {
			return d
		}
	}
	return nil
}

func (i *incident) rollBackTo(e int, target *fsm.Deployment, reason string) {
	command := &pb.RollbackCommand{Environment: chain[e], ToDeploymentId: target.ID, Reason: reason}
	i.decide(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: command}})
}

// rollsBack goes back by some of the versions that readers had, unless the target was rolled back before.
func rollsBack(versions int) func(*incident, int) bool {
	return func(i *incident, e int) bool {
		had := i.ledger.had[e]
		if len(had) <= versions {
			return false
		}
		v := had[len(had)-1-versions]
		env := i.state.Environment(chain[e])
		target := i.completedWith(e, v)
		if target == nil || target.Digest == env.Active.Digest || i.state.WasRolledBack(env, target.Digest) {
			return false
		}
		reason := i.ledger.newReason()
		i.ledger.seesRollback(e, v, reason)
		i.rollBackTo(e, target, reason)
		return true
	}
}

// returnIn returns to the version that the first of the latest rollbacks undid.
func (i *incident) returnIn(e int) bool {
	env := i.state.Environment(chain[e])
	var left *fsm.Activation
	for a := range i.state.Activations(env.Name) {
		left = a
		if !a.Undoes() {
			break
		}
	}
	target := i.state.Deployment(left.DeploymentID)
	if left.Digest == env.Active.Digest || i.state.Version(target.Digest) == nil || !i.state.WasRolledBack(env, target.Digest) {
		return false
	}
	i.ledger.seesReturn(e, i.commitOf(target.ID).version)
	i.rollBackTo(e, target, "false alarm")
	return true
}

// retryIn lets a job retry the newest deployment that was refused.
func (i *incident) retryIn(e int) bool {
	for d := range i.state.Deployments(chain[e]) {
		if d.State == fsm.RolledBack || d.ReasonCode == "cancelled" {
			return i.requestAs(job, &pb.Payload{Command: &pb.Payload_Retry{Retry: &pb.RetryCommand{DeploymentId: d.ID}}}) == nil
		}
	}
	return false
}

// endHoldsIn lets two people end all holds that the ledger has for an environment.
func (i *incident) endHoldsIn(e int) bool {
	layers := map[string]bool{}
	isHold := func(r entry) bool { return r.environment == e && r.content == "" }
	for _, r := range i.ledger.entries {
		if isHold(r) {
			layers[r.layer] = true
		}
	}
	if len(layers) == 0 || !i.state.FormatEnabled(format.Reviews) {
		return false
	}
	command := &pb.EndHoldCommand{Environment: chain[e], Layers: slices.Sorted(maps.Keys(layers)), Reason: "checked"}
	for _, person := range []string{"ann", "bob"}[:i.approversIn(e)] {
		if i.requestAs(person, &pb.Payload{Command: &pb.Payload_EndHold{EndHold: command}}) != nil {
			return false // format 13 has ended or forgotten one of them
		}
	}
	i.ledger.entries.removeFunc(isHold)
	return true
}

func (i *incident) restoreForLedger() bool {
	i.restoreBackup()
	i.ledger.seesRestore(i.backup.ledger)
	i.ci = ci{served: []version{i.servedIn(staging)}}
	return true
}

func (i *incident) upgrade() bool {
	if i.state.FormatEnabled(fsm.FormatVersion) {
		return false
	}
	for e := range chain {
		for _, d := range i.awaitingIn(e) {
			i.ledger.waited.add(placed{e, i.commitOf(d.ID).version})
		}
	}
	i.mustLead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}})
	return true
}

func (i *incident) waitForTrial() bool {
	i.wait(trialTime)
	return true
}
