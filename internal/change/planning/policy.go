package planning

import (
	"bytes"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
)

// Weakening says how next weakens the current policy, such as "weakens minimumApprovers", or returns "" if it does not.
// Policies that cannot be compared count as weaker (I24). Blackouts that ended before now, in Unix milliseconds, do not count.
func Weakening(current, next *fsm.Policy, now int64) string {
	keys, ok := weakenedKeys(current, next, now)
	switch {
	case !ok:
		return "cannot be compared"
	case len(keys) > 0:
		return "weakens " + strings.Join(keys, ", ")
	}
	return ""
}

// TextWeakening is Weakening for two normalised policies.
func TextWeakening(current, next []byte, now int64) string {
	asWritten := &fsm.Gate{} // a gate in the text counts
	return Weakening(&fsm.Policy{Canonical: current, After: asWritten}, &fsm.Policy{Canonical: next, After: asWritten}, now)
}

func weakenedKeys(current, next *fsm.Policy, now int64) (keys []string, ok bool) {
	losesGate := current.After != nil && next.After == nil
	if current.Digest() == next.Digest() && !losesGate {
		return nil, true
	}
	before, beforeErr := enforced(current)
	after, afterErr := enforced(next)
	if beforeErr != nil || afterErr != nil {
		return nil, false
	}
	return policy.Weakened(withoutEndedBlackouts(before, now), after), true
}

// enforced reads a stored policy. Before format 3, its text could have a gate that was not enforced.
func enforced(stored *fsm.Policy) (policy.Policy, error) {
	p, err := policy.FromNormalised(stored.Canonical)
	if stored.After == nil {
		p.After = policy.Gate{}
	}
	return p, err
}

func withoutEndedBlackouts(p policy.Policy, now int64) policy.Policy {
	ended := func(b policy.Blackout) bool { return b.To.UnixMilli() <= now }
	p.Window.Blackouts = slices.DeleteFunc(slices.Clone(p.Window.Blackouts), ended)
	return p
}

// RollbackPolicy is what a manual rollback does to the policy (I24).
type RollbackPolicy struct {
	// Restore means that the target's policy takes effect. Otherwise Stricter does, or the current one stays if that is nil.
	Restore  bool
	Stricter *policy.Policy
	// Unrestored are the keys in which the result is weaker than the target's policy.
	Unrestored []string
}

// allControls stands for the keys of a policy that cannot be read.
const allControls = "all controls"

// PolicyAfterRollback compares the policy in effect with that of a rollback's target.
func PolicyAfterRollback(state *fsm.State, target *fsm.Deployment) RollbackPolicy {
	current := fsm.PolicyInForce(state, target.Environment)
	next := state.VersionPolicy(target)
	after := RollbackPolicy{Restore: Weakening(current, next, state.Now()) == ""}
	before, beforeErr := enforced(current)
	wanted, wantedErr := enforced(next)
	if beforeErr != nil || wantedErr != nil {
		if !after.Restore {
			after.Unrestored = []string{allControls}
		}
		return after
	}
	result := policy.Stricter(withoutEndedBlackouts(before, state.Now()), wanted)
	if result.After.Environment != before.After.Environment && !gateCanOpen(state, target.Environment, result.After) {
		result.After = before.After
	}
	after.Restore = samePolicy(result, wanted)
	if !after.Restore && !samePolicy(result, before) {
		after.Stricter = &result
	}
	if !after.Restore {
		after.Unrestored = policy.Weakened(withoutEndedBlackouts(wanted, state.Now()), result)
	}
	return after
}

func samePolicy(a, b policy.Policy) bool {
	first, firstErr := a.Normalise()
	second, secondErr := b.Normalise()
	return firstErr == nil && secondErr == nil && bytes.Equal(first, second)
}

// gateCanOpen reports whether a gate of an environment fits the settings, and the gates of the other environments.
func gateCanOpen(state *fsm.State, environment string, gate policy.Gate) bool {
	followers := map[string]policy.Follower{}
	for _, e := range state.Settings().Environments {
		follower := policy.Follower{Branch: e.Branch}
		if e.Name == environment {
			follower.After = gate.Environment
		} else if after := fsm.PolicyInForce(state, e.Name).After; after != nil {
			follower.After = after.Environment
		}
		followers[e.Name] = follower
	}
	return policy.Misfit(environment, followers) == ""
}

// UnrestoredControls returns the keys in which the policy in effect is weaker than that of the active version.
func UnrestoredControls(state *fsm.State, env *fsm.Environment) []string {
	if env.Active == nil || !env.Active.PolicyRetained {
		return nil
	}
	active := state.Deployment(env.Active.DeploymentID)
	if active == nil {
		return []string{allControls}
	}
	keys, ok := weakenedKeys(state.VersionPolicy(active), fsm.PolicyInForce(state, env.Name), state.Now())
	if !ok {
		return []string{allControls}
	}
	return keys
}

// ActivePolicy returns the StoredVersion.Policy against which plans compare: that of the active version, unless a rollback
// retained another one.
func ActivePolicy(active *fsm.Active, inVersion []byte) []byte {
	switch {
	case !active.PolicyRetained:
		return inVersion
	case active.Policy == nil:
		return nil
	}
	return active.Policy.Canonical
}
