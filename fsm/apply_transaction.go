package fsm

import (
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// change has the tables that one Apply edits. It is thrown away if the command
// is refused.
type change struct {
	entry    Entry
	envelope *pb.Envelope
	base     *State
	meta     Meta

	tables

	// unchained are audit records that are added to the chain when the change commits.
	unchained []*AuditRecord
	// lastEventAudit is the audit record that the newest event belongs to.
	lastEventAudit uint64
	// earlierBegins is when the approved deployment that waits will begin, as the leader knows it; 0 if it does not.
	earlierBegins int64
	// corrections are those that the command reports.
	corrections []*pb.CorrectionValue
	// upcomingReviews are those that the command stores for other deployments, once it has superseded some.
	upcomingReviews []*pb.ReviewValue
	// unreviewed are the environments whose gates need a review; see reviewGates.
	unreviewed map[string]bool
}

func newChange(s *State, e Entry, envelope *pb.Envelope) *change {
	return &change{entry: e, envelope: envelope, base: s, meta: s.meta, tables: *tablesOf(s), lastEventAudit: s.meta.AuditSequence}
}

func (c *change) commit() *State {
	c.chainAudit()
	c.seal()
	return newState(c.meta, c.tables)
}

// now returns the replicated clock, Unix milliseconds.
func (c *change) now() int64 { return c.meta.Now }

func (c *change) ordinal() uint64 {
	c.meta.Ordinal++
	return c.meta.Ordinal
}

// actor returns the identity that the audit names for the change. The leader's control loop acts as GitWatcher.
func (c *change) actor() string {
	if id := c.envelope.GetCaller().GetIdentity(); id != "" {
		return id
	}
	return Watcher
}

// Watcher is the identity of the leader's control loop, as the state files spell it.
const Watcher = "GitWatcher"

// environment returns a copy to be altered and put back, or a refusal.
func (c *change) environment(name string) (*Environment, error) {
	env := c.environments.get(name)
	if env == nil || env.Retired {
		return nil, refuse(ClassNotFound, CodeUnknownEnvironment, "there is no environment %q; the settings name %s", name, c.environmentNames())
	}
	updated := *env
	return &updated, nil
}

// fenced is like environment, but refuses a decision that was based on another sequence (I10).
func (c *change) fenced(name string, sequence uint64) (*Environment, error) {
	env, err := c.environment(name)
	if err != nil {
		return nil, err
	}
	if env.Sequence != sequence {
		return nil, refuse(ClassAborted, CodeStaleSequence,
			"decided at sequence %d of environment %q, which is at %d", sequence, name, env.Sequence)
	}
	return env, nil
}

// decide stores an environment after a decision about it, which raises its sequence.
func (c *change) decide(env *Environment) {
	env.Sequence++
	c.dropOrphanedCaptures(env)
	c.touch(env)
}

// touch stores an environment after an observation, which does not raise its sequence.
func (c *change) touch(env *Environment) {
	env.Changed = c.entry.Index
	c.noteHealthChange(env)
	c.reviewLater(env.Name)
	c.environments.put(env)
}

// deployment returns a copy to be altered, with its environment, or a refusal.
func (c *change) deployment(id string) (*Deployment, *Environment, error) {
	found := c.deployments.get(id)
	if found == nil {
		return nil, nil, refuse(ClassNotFound, CodeUnknownDeployment, "there is no deployment %q", id)
	}
	env, err := c.environment(found.Environment)
	if err != nil {
		return nil, nil, err
	}
	d := *found
	return &d, env, nil
}

// result names what a command changed.
func result(env *Environment, deploymentID string) Result {
	return Result{Environment: env.Name, Sequence: env.Sequence, DeploymentID: deploymentID}
}

// environmentNames lists the existing environments for an error message.
func (c *change) environmentNames() string {
	var names strings.Builder
	for i, e := range c.meta.Settings.Environments {
		if i > 0 {
			names.WriteString(", ")
		}
		names.WriteString(e.Name)
	}
	if names.String() == "" {
		return "none"
	}
	return names.String()
}
