package fsm

import "slices"

// rules decide whether a deployment may continue. The state machine uses them for a change that is under way. The
// leader and the API use them for a state, so that the leader proposes nothing that would be refused, and people see
// the real reason.
type rules struct {
	node          func(id string) *Node
	hold          func(key string) *Hold
	storedVersion func(digest string) *Version
	environment   func(name string) *Environment
	deployment    func(id string) *Deployment
	settings      *Settings
	freeze        *Pause
	now           int64
	// observed is the time of the newest entry of the log, and format the enabled format.
	observed int64
	format   uint32
}

func (c *change) rules() rules {
	return rules{
		node: c.nodes.get, hold: c.holds.get, storedVersion: c.versions.get, environment: c.environments.get, deployment: c.deployments.get,
		settings: c.meta.Settings, freeze: c.meta.Freeze, now: c.now(), observed: c.now(), format: c.meta.Format,
	}
}

func (s *State) rules() rules {
	t := tablesOf(s)
	return rules{
		node: t.nodes.get, hold: t.holds.get, storedVersion: t.versions.get, environment: t.environments.get, deployment: t.deployments.get,
		settings: s.meta.Settings, freeze: s.meta.Freeze, now: s.meta.Now, observed: s.meta.Now, format: s.meta.Format,
	}
}

// MayBegin returns nil if a pending deployment may begin at the time of the replicated clock, or else the reason why
// not. It does not look at the window of
// its policy, for which the leader needs a calendar, nor whether another deployment is being applied.
func (s *State) MayBegin(d *Deployment) *Refusal { return s.MayBeginAt(d, s.meta.Now) }

// MayBeginAt is MayBegin for another time, in Unix milliseconds.
func (s *State) MayBeginAt(d *Deployment, now int64) *Refusal {
	if s.meta.Settings.DryRun && d.DryRun { // the dry run is done, and nothing more happens
		return AsRefusal(refuse(ClassPrecondition, CodeDryRun, "GitOps.DryRun is on: nothing is activated"))
	}
	env := s.Environment(d.Environment)
	if env == nil {
		return AsRefusal(refuse(ClassNotFound, CodeUnknownEnvironment, "there is no environment %q", d.Environment))
	}
	r := s.rules()
	r.now = now
	return AsRefusal(r.mayBegin(env, d))
}

// MayActivate returns nil if the staged version of an operation may be activated, or else the reason why not. voters are
// the present voters.
func (s *State) MayActivate(op *Operation, voters []string) *Refusal {
	return AsRefusal(s.rules().mayActivate(op, voters))
}

// Participates reports whether the response of a participant still counts: the node must be available, and have the
// same data directory.
func (s *State) Participates(p *Participant) bool { return s.rules().counts(p) }

func (r rules) mayBegin(env *Environment, d *Deployment) error {
	switch {
	case !d.approved():
		return refuse(ClassPrecondition, CodeNotApproved, "deployment %s has %d of %d approvals", d.ID, len(d.Approvals), d.Required)
	case d.Overridden:
	case env.Pause != nil:
		return refuse(ClassPrecondition, CodePaused, "environment %q is paused: %s", env.Name, env.Pause.Reason)
	case r.freeze != nil:
		return refuse(ClassPrecondition, CodePaused, "all environments are paused: %s", r.freeze.Reason)
	case !r.gateStatus(d, r.now).Open:
		return refuse(ClassPrecondition, CodeGate, "environment %q has to serve commit %s first", d.Gate().Environment, short(d.Commit))
	}
	if env.Head != "" && d.AncestryUnknown(env) {
		return refuse(ClassPrecondition, CodeAncestryUnknown, "the branch has moved, and may have dropped commit %s", short(d.Commit))
	}
	if env.AwaitedPoll != 0 && !d.Overridden {
		return refuse(ClassPrecondition, CodeAncestryUnknown, "no poll has succeeded since the restore, and the branch may have dropped commit %s", short(d.Commit))
	}
	if r.planStale(d) {
		return refuse(ClassPrecondition, CodeStalePlan, "another version became active since deployment %s was planned", d.ID)
	}
	if held := r.hold(join(env.Name, d.Digest)); held != nil {
		return refuse(ClassPrecondition, CodeHeld, "the content is held: %s", held.Reason)
	}
	if r.storedVersion(d.Digest) == nil {
		return refuse(ClassPrecondition, CodeNoContent, "the content of deployment %s is not kept", d.ID)
	}
	return nil
}

// mayActivate requires that every participant whose response counts has staged the version, and a majority of the voters
// too.
func (r rules) mayActivate(op *Operation, voters []string) error {
	staged := 0
	for i := range op.Participants {
		p := &op.Participants[i]
		voter := slices.Contains(voters, p.NodeID)
		switch {
		case p.Staged == AnswerYes && voter:
			staged++
		case voter && r.counts(p):
			return refuse(ClassPrecondition, CodeNotStaged, "node %q has not staged it", p.NodeID)
		}
	}
	if staged*2 <= len(voters) {
		return refuse(ClassPrecondition, CodeNoMajority, "%d of %d voters have staged it", staged, len(voters))
	}
	return nil
}

func (r rules) counts(p *Participant) bool {
	n := r.node(p.NodeID)
	return n != nil && n.Available && n.Incarnation == p.Incarnation && !p.Abstained && !p.Lagging
}
