package fsm

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// gateStatusByLayers is gateStatus from format 4 on.
func (r rules) gateStatusByLayers(own, other *Environment, d *Deployment, now int64) GateStatus {
	e := d.Evidence
	switch {
	case e == nil:
		return GateStatus{}
	case len(e.Rejected) > 0:
		return GateStatus{Lost: true}
	case e.Since == 0:
		return GateStatus{Lost: r.lost(other, d)}
	}
	isCorrected := d.Corrected != "" && r.format >= format.LayerHolds // then a person decides anyway
	p := GateStatus{Replaced: len(e.Replaced) > 0 && !d.AfterReplaced && !isCorrected && r.format < format.Reviews}
	since := other.healthyDespite(e.outage(), now)
	if since == 0 {
		return p
	}
	if now-r.observed >= healthDebounce {
		since = now
	}
	since = max(since, e.Since)
	p.Opens = since + d.Gate().HealthyFor
	p.Healthy = max(0, now-since)
	// The evidence is not final during a verification or a rollback, nor before the leader has checked a new head.
	op := other.Operation
	settled := op == nil || (op.Kind == Deploy && op.Phase != Verifying)
	final := other.TrialIndex == other.Base().Activation && settled && d.Head == own.KnownHead()
	over := now >= p.Opens && other.DegradedSince == 0 && e.FaultSince == 0 && final
	p.Open = over && !p.Replaced
	p.Asks = over && p.Replaced
	return p
}

// noteUnobserved restarts the time at all gates if no leader has written anything for as long as an outage lasts.
func (c *change) noteUnobserved() {
	if c.meta.Format < format.LayerGates || c.now()-c.base.meta.Now < healthDebounce {
		return
	}
	for known := range c.environments.all("") {
		if known.HealthySince != 0 {
			env := *known
			env.HealthySince = c.now()
			c.environments.put(&env)
		}
	}
}

// observeGates advances the replicated clock, and reviews the gates whose time may be over.
func (c *change) observeGates(command *pb.ObserveGates) (Result, error) {
	if c.now() < command.GetDueMs() {
		return Result{}, refuse(ClassAborted, CodeNotDue, "the replicated clock has not reached that time")
	}
	for env := range c.environments.all("") {
		for d := range c.waiting(env) {
			if c.rules().gateStatus(d, c.now()).Asks {
				c.reviewLater(env.Name)
			}
		}
	}
	c.resumeApprovalTimeouts()
	return Result{}, nil
}

// Gates yields the environments that have a gate, with that of the policy in effect or those of their first deployments.
func (s *State) Gates() iter.Seq2[*Environment, *Gate] { return tablesOf(s).gates(s.meta.Settings) }

func (t *tables) gates(settings *Settings) iter.Seq2[*Environment, *Gate] {
	return func(yield func(*Environment, *Gate) bool) {
		for i := 0; settings != nil && i < len(settings.Environments); i++ {
			env := t.environments.get(settings.Environments[i].Name)
			policy := settings.Environments[i].Policy
			if env.Active != nil && env.Active.Policy != nil {
				policy = env.Active.Policy
			}
			if policy != nil && policy.After != nil {
				if !yield(env, policy.After) {
					return
				}
				continue
			}
			for d := range waiting(t.deployments.get, env) {
				if gate := d.Gate(); gate != nil && !yield(env, gate) {
					return
				}
			}
		}
	}
}

// reviewLater notes that the gates before and behind an environment need a review when the command is done.
func (c *change) reviewLater(environment string) {
	if c.meta.Format < format.LayerGates || c.manifests.len() == 0 {
		return
	}
	if c.unreviewed == nil {
		c.unreviewed = map[string]bool{}
	}
	c.unreviewed[environment] = true
}

func (c *change) reviewAllLater() {
	for env := range c.environments.all("") {
		c.reviewLater(env.Name)
	}
}

// reviewGates brings trials and evidence up to date at the end of a command, so that no state has any that are behind.
func (c *change) reviewGates() error {
	if len(c.unreviewed) == 0 {
		return nil
	}
	changed := maps.Clone(c.unreviewed)
	followers := map[string][]string{}
	for env, gate := range c.gates(c.meta.Settings) {
		if changed[env.Name] || changed[gate.Environment] {
			followers[gate.Environment] = append(followers[gate.Environment], env.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(followers)) {
		if other := c.environments.get(name); other != nil && (changed[name] || other.TrialIndex != other.Base().Activation) {
			c.updateTrials(other)
		}
		reader := &trialReader{c: c, environment: name, used: map[periodKey]bool{}}
		for _, follower := range followers[name] {
			if err := c.reviewGate(*c.environments.get(follower), reader); err != nil {
				return err
			}
		}
		if changed[name] { // else not all followers were reviewed
			c.trimTrials(name, reader.used)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		c.dropManifests(c.environments.get(name))
	}
	return nil
}

// reviewGate updates the evidence of the deployments of an environment that wait for the reader's environment.
func (c *change) reviewGate(env Environment, reader *trialReader) error {
	for known := range c.waiting(&env) {
		if gate := known.Gate(); gate == nil || gate.Environment != reader.environment {
			continue
		}
		d := *known
		if d.Commit == env.KnownHead() {
			d.Head = d.Commit
		}
		upstreamChanged := c.updateUpstreamStatus(&d)
		d.Evidence = reader.evidence(&env, &d)
		if err := c.reviewReplacement(&env, &d); err != nil {
			return err
		}
		if !upstreamChanged && d.AfterReplaced == known.AfterReplaced && d.Head == known.Head && d.Evidence.equal(known.Evidence) {
			continue
		}
		updated := env
		c.deployments.put(&d)
		c.touch(&updated)
	}
	return nil
}

// ReplacedNames returns the names of the components in Replaced.
func (e *Evidence) ReplacedNames() (names []string) {
	for _, r := range e.Replaced {
		names = append(names, r.Name)
	}
	return names
}

func byOrdinal(a, b *Deployment) int { return cmp.Compare(a.Ordinal, b.Ordinal) }

// supersedeAtGate supersedes the older deployments at a gate, except for a few that keep their place.
func (c *change) supersedeAtGate(env *Environment, by *Deployment) error {
	var kept []string
	if c.meta.Format < format.Reviews {
		kept = c.keptAtGateBeforeFormat14(env)
	} else {
		kept = c.keptAtGate(env)
	}
	return c.supersedeWhere(env, by, func(d *Deployment) bool { return d.Ordinal < by.Ordinal && !slices.Contains(kept, d.ID) })
}

// keptAtGate returns the deployments that keep their place at a gate: the oldest that can still pass unaided, the newest
// approved one, and the newest that anybody has approved. If nobody has, the oldest that awaits the acceptance of a reason
// stays: on a branch that corrects everything in time, nobody could approve anything otherwise.
func (c *change) keptAtGate(env *Environment) []string {
	var unaided, approved, decided, asking string
	for _, stored := range slices.SortedFunc(c.waiting(env), byOrdinal) {
		d := c.asReviewed(stored)
		p := c.rules().gateStatus(d, c.now())
		switch {
		case p.Lost || p.Unfit:
		case !d.approved() && len(d.Review.ExplicitKeys()) > 0:
			asking = cmp.Or(asking, d.ID)
		default:
			unaided = cmp.Or(unaided, d.ID)
		}
		if d.approved() && (d.Required > 0 || d.Overridden) {
			approved = d.ID
		}
		if len(d.Decisions)+len(d.Approvals) > 0 {
			decided = d.ID
		}
	}
	return []string{unaided, approved, cmp.Or(decided, asking)}
}
