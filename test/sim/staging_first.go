package sim

import (
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// gateWaits are the times, in milliseconds, for which staging has to be healthy before production follows.
var gateWaits = [...]int64{0, 20_000, 45_000}

// outageMs is the length from which on a trouble counts as an outage, in milliseconds.
const outageMs = 60_000

// trials is what the log says of the tests in an environment. It is made of the commands and of the versions that became
// active, not of what the state machine notes for its gates.
type trials struct {
	// served are the versions that completed, without those that a rollback took back.
	served []trial
	// completed are all versions that completed, rollbacks too.
	completed []trial
	// broken has the nodes that reported broken data last, with the time of the first such report.
	broken map[string]bool
	// ails is the time since which one of them is available, or 0. healthy is the end of the last outage.
	ails, healthy int64
}

// trial is a version that an environment serves since a time of the simulation's clock.
type trial struct {
	digest string
	since  int64
}

func (t trials) clone() trials {
	return trials{served: slices.Clone(t.served), completed: slices.Clone(t.completed), broken: maps.Clone(t.broken), ails: t.ails, healthy: t.healthy}
}

// tried notes what an entry of the log says about the tests in each environment.
func (t *transition) tried() {
	b := t.b
	now := t.b.w.now
	for _, name := range environmentNames {
		is := t.next.Environment(name)
		if is == nil || is.Active == nil {
			continue
		}
		trials := b.trials[name].clone()
		if trials.broken == nil {
			trials.broken = map[string]bool{}
		}
		t.reports(name, trials.broken)
		ails := false
		for id := range trials.broken {
			n := t.next.Node(id)
			ails = ails || (trials.broken[id] && n != nil && n.Available && n.Voter)
		}
		switch {
		case ails && trials.ails == 0:
			trials.ails = now
		case !ails && trials.ails != 0:
			if now-trials.ails >= outageMs+clockSlack {
				trials.healthy = now
			}
			trials.ails = 0
		}
		was := t.prev.Environment(name)
		op := was.Operation
		verificationEnded := op != nil && op.Phase == fsm.Verifying && is.LastOutcome != was.LastOutcome
		if verificationEnded && (is.LastOutcome.OK || is.Retired) {
			trials.complete(is.Active.Digest, op.Kind == fsm.Rollback, now)
		}
		b.trials[name] = trials
	}
}

// complete notes that a version is served from now on, or again because of a rollback. A rollback takes back what came after
// its target was served last.
func (t *trials) complete(digest string, rollback bool, now int64) {
	is := func(one trial) bool { return one.digest == digest }
	if rollback {
		since := int64(0)
		for _, later := range slices.Backward(t.completed) {
			if is(later) {
				break
			}
			since = later.since
		}
		if since > 0 {
			t.served = slices.DeleteFunc(t.served, func(one trial) bool { return one.since >= since })
		}
	}
	if !rollback || !slices.ContainsFunc(t.served, is) {
		t.served = append(t.served, trial{digest, now})
	}
	t.completed = append(t.completed, trial{digest, now})
}

// reports notes which nodes say that the data of an environment are broken.
func (t *transition) reports(environment string, broken map[string]bool) {
	switch c := t.payload.GetCommand().(type) {
	case *pb.Payload_ObserveNode:
		for _, s := range c.ObserveNode.GetServes() {
			if s.GetEnvironment() == environment {
				broken[c.ObserveNode.GetNodeId()] = !s.GetHealthy()
			}
		}
	case *pb.Payload_FinishDeployment:
		for _, a := range c.FinishDeployment.GetAnswers() {
			if c.FinishDeployment.GetEnvironment() == environment {
				broken[a.GetNodeId()] = len(a.GetProblems()) > 0
			}
		}
	}
}

// passes checks that a deployment which begins was tested in the environment at its gate.
func (t *transition) passes(env *fsm.Environment, d *fsm.Deployment, gate *fsm.Gate) {
	w := t.b.w
	t.b.w.count("gates passed")
	trials := t.b.trials[gate.Environment]
	at := slices.IndexFunc(trials.served, func(one trial) bool {
		return slices.ContainsFunc(w.atGate(d, gate), func(tested *variant) bool { return tested.digest == one.digest })
	})
	changesFaulty := slices.ContainsFunc(w.library.changedLayers(digestOf(env.Active), d.Digest), func(v layerVersion) bool { return v.name == faultyLayer })
	if !changesFaulty { // I25
		trials.ails = 0
		trials.healthy = 0
	}
	tried := t.passesByLayers(env, d, gate) && len(d.Evidence.Tried) > 0
	switch {
	case at < 0 && !tried:
		t.broken("gates", "deployment %s begins, and %s does not serve commit %.7s", d.ID, gate.Environment, d.Commit)
	case w.misled:
	case trials.ails != 0 && w.now-trials.ails >= outageMs+clockSlack:
		t.broken("gates", "deployment %s begins, and %s is broken since %d ms", d.ID, gate.Environment, w.now-trials.ails)
	case tried:
		if w.now-trials.healthy < gate.HealthyFor-clockSlack {
			t.broken("gates", "deployment %s begins %d ms after the last outage of %s", d.ID, w.now-trials.healthy, gate.Environment)
		}
	case w.now-max(trials.served[at].since, trials.healthy) < gate.HealthyFor-clockSlack:
		t.broken("gates", "deployment %s begins %d ms after %s began to serve commit %.7s, and %d ms after its last outage", d.ID,
			w.now-trials.served[at].since, gate.Environment, d.Commit, w.now-trials.healthy)
	}
}

// atGate returns what the environment at a gate has at a deployment's commit. A later commit with the same version for the
// deployment's own environment has no deployment of its own, and stands for this one.
func (w *world) atGate(d *fsm.Deployment, gate *fsm.Gate) (tested []*variant) {
	for _, commit := range w.git.commits[w.git.bySHA[d.Commit]:] {
		own := commit.variants[d.Environment]
		other := commit.variants[gate.Environment]
		if own != nil && own.digest == d.Digest && other != nil {
			tested = append(tested, other)
		}
	}
	return tested
}

// opensLater reports whether a deployment waits for a gate that opens by itself, or has just opened, so that the leader
// begins the deployment next.
func opensLater(state *fsm.State, d *fsm.Deployment) bool {
	env := state.Environment(d.Environment)
	status := state.GateStatus(d, state.Now())
	if d.State != fsm.Pending || d.Gate() == nil || d.Overridden || env.Pause != nil || state.Meta().Freeze != nil || env.Operation != nil {
		return false
	}
	if other := state.Environment(d.Gate().Environment); other != nil && other.Operation != nil && other.Operation.Gated {
		return false
	}
	return (!status.Open && status.Opens > 0) || (status.Open && state.MayBegin(d) == nil)
}

// waitsAtGate checks that a deployment which waits at a gate has a reason, and that status names it.
func (w *world) waitsAtGate(state *fsm.State, d *fsm.Deployment) {
	name := d.Gate().Environment
	other := state.Environment(name)
	tested := w.git.commits[w.git.bySHA[d.Commit]].variants[name]
	for _, later := range w.atGate(d, d.Gate()) {
		if d.UpstreamStatus != nil && w.library.identifies(d.UpstreamStatus.Digest, later) {
			tested = later
		}
	}
	if head, _ := w.git.headOf(d.Branch); servesVariant(other, head.variants[name]) {
		tested = head.variants[name] // it has the same version for this environment, so it counts too
	}
	_, words := admin.WaitsFor(state, d)
	w.count("gates closed at the end")
	names := func(reasons ...string) {
		if !slices.ContainsFunc(reasons, func(reason string) bool { return strings.Contains(words, reason) }) {
			w.broken("gates", "deployment %s waits because of %q, and status says %q", d.ID, reasons, words)
		}
	}
	switch {
	case other == nil || other.Retired || other.Branch != d.Branch:
		names("not an environment of this branch")
	case w.offBranch(state.Environment(d.Environment), d):
		w.broken("gates", "deployment %s waits, and its commit has left the branch", d.ID)
	case w.changesHeldLayer(state, d, other):
		w.count("gates: a layer is on hold")
		names("is on hold")
		names("--override")
	case d.Evidence != nil && len(d.Evidence.Rejected) > 0:
		w.count("gates: rolled back or refused")
		names("--override")
	case other.Operation != nil && other.Operation.Gated:
		names("rolled back", "rollback", "changed again during the trial", "which is", "healthy for", "is paused")
	case other.Health != fsm.Healthy && state.GateStatus(d, state.Now()).Replaced:
		names("changed again during the trial")
	case tested != nil && state.Hold(name, tested.digest) != nil:
		names("refused", "which is "+other.Health.String()) // it may have been served before it was refused
	case servesVariant(other, tested) && other.Operation == nil:
		if other.Health != fsm.Healthy {
			names("which is "+other.Health.String(), "refused", "where deployment") // the last names one that would mend it
			return
		}
		w.broken("gates", "deployment %s waits, and %s serves its commit and is %s: %s", d.ID, name, other.Health, words)
	case strings.HasSuffix(words, d.Commit[:7]):
		w.broken("gates", "deployment %s waits, and status does not say what keeps %s", d.ID, name)
	}
}

// changesHeldLayer reports whether a deployment changes a layer that is on hold in the other environment, which closes the
// deployment's gate in format 13 (I39). It ignores holds whose change was reverted in Git.
func (w *world) changesHeldLayer(state *fsm.State, d *fsm.Deployment, other *fsm.Environment) bool {
	changed := w.library.changedLayers(digestOf(state.Environment(d.Environment).Active), d.Digest)
	return !state.FormatEnabled(format.Reviews) && slices.ContainsFunc(other.LayerHolds, func(hold fsm.LayerHold) bool {
		return !hold.Dormant && slices.ContainsFunc(changed, func(v layerVersion) bool { return v.name == hold.Change.Name })
	})
}

// servesVariant reports whether v is the active version of env. It returns false if either is nil.
func servesVariant(env *fsm.Environment, v *variant) bool {
	return env != nil && env.Active != nil && v != nil && env.Active.Digest == v.digest
}

// breakData damages the data of staging for a while, or until the end of the run. The nodes find that out when they look
// at the data: staging and verification let such damage pass.
func (w *world) breakData() {
	if w.outage != "" {
		return
	}
	w.count("outages of staging")
	w.setOutage("staging")
	if w.chance(0.7) {
		w.after(w.between(5_000, 150_000), func() { w.setOutage("") })
	}
}

func (w *world) setOutage(environment string) {
	w.say("the data of %q are broken", environment)
	w.outage = environment
	for _, n := range w.nodes {
		n.after(w.between(100, inspectEvery), n.inspect)
	}
}

// damage is what the nodes find in broken data.
const damage = "its features have no geometry"

// faultyLayer is the layer that outages and failed verifications affect.
const faultyLayer = "roads"

// inspectEvery is how often a node looks for broken data, in milliseconds. Here it does so only while there is something to
// find.
const inspectEvery = 10_000

// inspect lets a node look at the data that it serves. It does so between activations, because simulated time stands still
// while one part of a node waits for the lock of another.
func (n *node) inspect() {
	if n.half == nil {
		return
	}
	if n.acting {
		n.after(inspectEvery/100, n.inspect)
		return
	}
	n.acting = true
	n.again = false
	n.run(func() {
		n.half.LookForDrift(n.w.ctx)
		n.w.task.survive()
		n.acting = false
		n.reportSoon()
		if n.again {
			n.follow()
		}
	})
}
