package planning

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/policy"
)

// Weakening says how next weakens the current policy, such as "weakens minimumApprovers", or returns "" if it does not.
// Policies that cannot be compared count as weaker (I24).
func Weakening(current, next *fsm.Policy) string {
	losesGate := current.After != nil && next.After == nil
	if current.Digest() == next.Digest() && !losesGate {
		return ""
	}
	before, beforeErr := policy.FromNormalised(current.Canonical)
	after, afterErr := policy.FromNormalised(next.Canonical)
	if beforeErr != nil || afterErr != nil {
		return "cannot be compared"
	}
	if losesGate { // before format 3, a policy's text could have a gate that was not enforced
		after.After = policy.Gate{}
	}
	if keys := policy.Weakened(before, after); len(keys) > 0 {
		return "weakens " + strings.Join(keys, ", ")
	}
	return ""
}

// ActivePolicy returns the Version.Policy against which plans compare: that of the active bundle, unless a rollback
// retained another one.
func ActivePolicy(active *fsm.Active, inBundle []byte) []byte {
	switch {
	case !active.PolicyRetained:
		return inBundle
	case active.Policy == nil:
		return nil
	}
	return active.Policy.Canonical
}
