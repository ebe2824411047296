package fsm

import (
	"cmp"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// PreviousPolicy is the policy that was in effect before a deployment was activated. It is zero for that of the settings.
type PreviousPolicy struct {
	Policy *Policy
	Commit string
}

var previousPolicyCodec = codec[PreviousPolicy]{
	policyField(1, func(p *PreviousPolicy) **Policy { return &p.Policy }),
	textField(2, func(p *PreviousPolicy) *string { return &p.Commit }),
}

// PolicySource returns the commit whose policy is in effect, or "" if the settings decide. a may be nil.
func (a *Active) PolicySource() string {
	if a == nil || a.Policy == nil {
		return ""
	}
	return cmp.Or(a.PolicyCommit, a.Commit)
}

// VersionPolicy returns the policy in a deployment's version, or that of the settings if it has none.
func (s *State) VersionPolicy(d *Deployment) *Policy { return versionPolicy(s.meta.Settings, d) }

func versionPolicy(settings *Settings, d *Deployment) *Policy {
	if d.NextPolicy != nil {
		return d.NextPolicy
	}
	return effectivePolicy(settings, nil, d.Environment)
}

// policyAfterRollback returns the policy that a manual rollback leaves in effect instead of its target's, or nil (I24). Only
// the leader can read whole policies, so the command carries its verdict. That is refused if the settings or the format
// changed since.
func (c *change) policyAfterRollback(env *Environment, target *Deployment, verdict *pb.PolicyComparison) (*PreviousPolicy, error) {
	if op := env.Operation; c.meta.Format < format.RetainedPolicy || op.Kind != Rollback || op.Automatic {
		return nil, nil
	}
	current := effectivePolicy(c.meta.Settings, env, env.Name)
	next := versionPolicy(c.meta.Settings, target)
	switch {
	case current.same(next):
		return nil, nil
	case verdict.GetCurrentDigest() != current.Digest() || verdict.GetTargetDigest() != next.Digest():
		return nil, refuse(ClassAborted, CodeStaleBase, "the policy of %s was not compared with the one in effect", target.ID)
	case verdict.GetRestore():
		return nil, nil
	}
	retained := env.Active.policyInEffect()
	if verdict.GetStricter() != nil && c.meta.Format >= format.StricterPolicy {
		retained.Policy = policyOf(verdict.GetStricter())
	}
	return retained, nil
}

// policyInEffect returns the policy of an activation with its source. a may be nil.
func (a *Active) policyInEffect() *PreviousPolicy {
	if a == nil {
		return &PreviousPolicy{}
	}
	return &PreviousPolicy{Policy: a.Policy, Commit: a.PolicySource()}
}

// carryPolicy decides the policy of a new activation, which starts with that of its version (I24).
func (c *change) carryPolicy(before, active *Active, op *Operation, retained *PreviousPolicy) {
	switch {
	case c.meta.Format < format.RetainedPolicy || before == nil:
	case op.Kind == Deploy:
		active.PreviousPolicy = before.policyInEffect()
	case op.Automatic && before.PreviousPolicy != nil:
		active.retainPolicy(before.PreviousPolicy.Policy, before.PreviousPolicy.Commit)
	case retained != nil:
		active.retainPolicy(retained.Policy, retained.Commit)
	}
}

func (a *Active) retainPolicy(policy *Policy, commit string) {
	if policy.same(a.Policy) {
		return
	}
	a.Policy = policy
	a.PolicyCommit = commit
	a.PolicyRetained = true
}
