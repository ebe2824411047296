package incidents

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// chain has the environments of a team. Each waits for the one before it, and development has `afterRollback: auto`.
var chain = [...]string{development, staging, production}

// team is what the people who share a chain of environments expect (I39). It judges by what readers get.
type team struct {
	// refusals are those of layers that their environment has not deployed since.
	refusals set[refusal]
	// approvals are those that were given after the last refusal of one of the version's layers.
	approvals set[approval]
	// suspect has the versions that were waiting at the time of such a refusal.
	suspect set[placed]
	// affected has the versions that were waiting to change a layer when it was refused. Reverts of the layer count too.
	affected    set[placed]
	feedRefused bool
}

// approval covers a version, and the head as it was at that moment (I21).
type approval struct {
	placed
	head version
}

func (t *team) dropApprovals(p placed) {
	t.approvals.removeFunc(func(a approval) bool { return a.placed == p })
}

// refusal is a revision that was refused in an environment, which is a position in the chain.
type refusal struct {
	environment int
	revision    partRevision
	// anyChange means that no change of the layer may go live there without an approval. Otherwise a new export may.
	anyChange bool
}

// placed is a version in an environment.
type placed struct {
	environment int
	version     version
}

// showTeam lets the team see what a command has deployed.
func (i *incident) showTeam(previous *fsm.State) {
	for e, environment := range chain {
		before := previous.Environment(environment)
		after := i.state.Environment(environment)
		if before != nil && before.Active != nil && before.LastActivation != after.LastActivation && after.Active.Kind == fsm.Deploy {
			i.team.seesDeployed(placed{e, i.servedIn(environment)}, i.lookup(before.Active.Commit).version, i.head.version)
		}
	}
}

func (t *team) seesDeployed(p placed, served, head version) {
	v := p.version
	approved := slices.ContainsFunc(t.approvals, func(a approval) bool { return a.placed == p })
	expect(approved || !t.suspect.has(p), "%s waited in %s when its layer was refused, and goes live without an approval", v, chain[p.environment])
	for _, r := range t.refusals {
		returns := r.environment <= p.environment && slices.Contains(v.changes(served), r.revision)
		returns = returns || (r.anyChange && r.environment == p.environment && v.touches(served, r.revision))
		expect(approved || !returns, "%s was refused in %s, and goes live in %s without an approval", v, chain[r.environment], chain[p.environment])
	}
	differsFromHead := func(other version) bool {
		return slices.ContainsFunc(v.changes(served), func(r partRevision) bool { return r.part != feed && head.touches(other, r) })
	}
	covered := slices.ContainsFunc(t.approvals, func(a approval) bool { return a.placed == p && !differsFromHead(a.head) })
	expect(covered || !differsFromHead(v), "%s goes live in %s, and no approval covers the head %s", v, chain[p.environment], head)
	expect(approved || head.flaw != invalid, "%s goes live in %s without an approval, while the head is invalid", v, chain[p.environment])
	t.refusals.removeFunc(func(r refusal) bool { return r.environment == p.environment && v.touches(served, r.revision) })
	t.dropApprovals(p)
	t.suspect.remove(p)
	t.affected.remove(p)
}

// noteRefusal tells the team that somebody refuses a version in an environment, whose readers then get another.
// With forgiving, a new export replaces a refused data file.
func (i *incident) noteRefusal(e int, refused, served version, forgiving bool) {
	for _, r := range refused.changes(served) {
		onlyData := r.part == data || r.part == sibling || r.part == feed || (r.part == extra && served.revisions[extra] != 0)
		i.team.refusals.add(refusal{e, r, !forgiving || !onlyData})
		i.team.feedRefused = i.team.feedRefused || r.part == feed
		for downstream := e; downstream < len(chain); downstream++ {
			base := i.servedIn(chain[downstream])
			for _, id := range i.state.Environment(chain[downstream]).Waiting {
				p := placed{downstream, i.commitOf(id).version}
				if p.version.touches(base, r) {
					i.team.affected.add(p)
				}
				if slices.Contains(p.version.changes(base), r) {
					i.team.dropApprovals(p)
					i.team.suspect.add(p)
				}
			}
		}
	}
}

// teamSteps returns what can happen to a team. The steps that only commit come first.
func teamSteps() []step {
	steps := []step{
		{"north", edits(data)}, {"south", edits(sibling)}, {"title", edits(title)}, {"feed", edits(feed)}, {"rename", edits(name)},
		{"extra", edits(extra)}, {"typo", (*incident).toggleTypo}, {"undo", (*incident).undoLayer},
	}
	for e, environment := range chain {
		for verb, do := range map[string]func(*incident, int) bool{
			"approve": (*incident).approveIn, "stop": (*incident).stopIn, "rollback": (*incident).rollBackIn, "pause": (*incident).togglePauseIn,
		} {
			steps = append(steps, step{verb + "-" + environment, func(i *incident) bool { return do(i, e) }})
		}
	}
	slices.SortFunc(steps[commitSteps:], func(a, b step) int { return cmp.Compare(a.name, b.name) })
	return steps
}

// commitSteps is the number of teamSteps that only commit.
const commitSteps = 8

// takeAsTeam plays a step. No poll sees a commit whose step ends in "+", unless it is still the head at the next step.
func (i *incident) takeAsTeam(word string) {
	steps := teamSteps()
	wanted, unseen := strings.CutSuffix(word, "+")
	position := slices.IndexFunc(steps, func(s step) bool { return s.name == wanted })
	if position >= commitSteps {
		i.settle()
	}
	if !steps[position].do(i) {
		return
	}
	i.steps = append(slices.Clip(i.steps), word)
	if !unseen {
		i.settle()
		i.checkFeed()
		i.checkPipelines()
	}
}

// checkFeed checks the cost of the rules: a feed that nobody refused never waits for a person.
func (i *incident) checkFeed() {
	for e, environment := range chain {
		for _, id := range i.state.Environment(environment).Waiting {
			v := i.commitOf(id).version
			onlyFeed := v.with(feed, i.servedIn(environment)) == i.servedIn(environment)
			waits := i.state.Deployment(id).State == fsm.AwaitingApproval
			excused := i.rules.approvals || i.team.feedRefused || i.team.affected.has(placed{e, v}) || i.head.version.flaw == invalid
			expect(!onlyFeed || !waits || excused, "the feed of %s awaits approval in %s: %q", v, environment, i.state.Deployment(id).ApprovalReasons)
		}
	}
}

// checkPipelines checks that a pipeline stops if its commit waits, and Git has taken back its change of layer a.
func (i *incident) checkPipelines() {
	served := i.servedIn(production)
	layer := served.revisionOf(data)
	head := i.head.version
	if head.flaw == invalid || head.touches(served, layer) {
		return
	}
	for _, id := range i.env().Waiting {
		if c := i.commitOf(id); c.version.touches(served, layer) {
			state := i.api.commitState(i, c)
			expect(state == pb.CommitState_COMMIT_STATE_FAILED, "%s is reverted, and its pipeline gets %s", c.version, state)
		}
	}
}

func (i *incident) toggleTypo() bool {
	v := i.head.version
	v.flaw = map[flaw]flaw{"": invalid}[v.flaw]
	i.commit(v)
	return true
}

// undoLayer commits the first file of layer a as production serves it.
func (i *incident) undoLayer() bool {
	v := i.head.version
	v.revisions[data] = i.servedIn(production).revisions[data]
	if v == i.head.version {
		return false
	}
	i.commit(v)
	return true
}

// approveIn approves the newest deployment that awaits that.
func (i *incident) approveIn(e int) bool {
	for _, id := range slices.Backward(i.state.Environment(chain[e]).Waiting) {
		if i.state.Deployment(id).State == fsm.AwaitingApproval {
			i.team.approvals.add(approval{placed{e, i.commitOf(id).version}, i.head.version})
			i.decide(i.approval(id))
			return true
		}
	}
	return false
}

// stopIn cancels the newest deployment that waits.
func (i *incident) stopIn(e int) bool {
	waiting := i.state.Environment(chain[e]).Waiting
	if len(waiting) == 0 {
		return false
	}
	id := waiting[len(waiting)-1]
	i.noteRefusal(e, i.commitOf(id).version, i.servedIn(chain[e]), false)
	i.decide(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: id, Reason: "wrong"}}})
	return true
}

func (i *incident) rollBackIn(e int) bool {
	target := i.state.PreviousVersion(i.state.Environment(chain[e]))
	if target == nil {
		return false
	}
	i.noteRefusal(e, i.servedIn(chain[e]), i.lookup(target.Commit).version, chain[e] == development)
	i.decide(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: chain[e], Reason: "wrong"}}})
	return true
}

func (i *incident) togglePauseIn(e int) bool {
	payload := &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: chain[e]}}}
	if i.state.Environment(chain[e]).Pause == nil {
		payload.Command = &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: chain[e], Reason: "work"}}
	}
	i.decide(payload)
	return true
}
