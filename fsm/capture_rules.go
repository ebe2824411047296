package fsm

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Reasons for the approval of a capture, beside ReasonRisk and ReasonAfterRollback.
const (
	reasonApproveAlways  = "approval_always"
	reasonAfterRejection = "after_rejection"
	reasonAfterRemoval   = "after_removal"
	reasonRollback       = "rollback"
)

// captureCase holds the inputs that decide whether a capture needs approval.
type captureCase struct {
	policy  *Policy
	guards  guards
	capture *Capture
}

// approvalRule is one step in deciding whether a capture needs approval. If a rule with a reason applies, the capture needs
// approval for that reason. A rule without a reason is an exemption: if it applies, the later rules are skipped, but the
// reasons collected so far remain.
type approvalRule struct {
	applies func(captureCase) bool
	reason  string
}

// approvalRules lists the rules in the order in which they are evaluated. An exemption skips all later rules, so the
// order matters. For example, afterRejection comes before the exemption isFirst, so that a first capture still needs
// approval after a rejection.
var approvalRules = []approvalRule{
	{captureCase.isReviewedRollback, reasonRollback},
	{captureCase.isRollback, ""},  // these rows were published before
	{captureCase.isUnchanged, ""}, // readers get the same features

	{captureCase.afterRejection, reasonAfterRejection}, // otherwise a slightly smaller copy of the rejected load would pass
	{captureCase.afterRollback, ReasonAfterRollback},
	{captureCase.isWidened, ""}, // the commit's approval covers what it reveals, unless somebody refused those rows
	{captureCase.afterRemoval, reasonAfterRemoval},
	{captureCase.wasAlwaysApproved, reasonApproveAlways}, // otherwise the commit that removes the setting could publish any rows

	{captureCase.isFirst, ""}, // the approval of its deployment covers it
	{captureCase.becomesAlwaysApproved, reasonApproveAlways},
	{captureCase.isUncompared, ""}, // without a comparison, only the guards apply
	{captureCase.isRisky, ReasonRisk},
}

// approvalRulesOfFormat8 lists the rules of state formats 7 and 8 (0.7.0 and 0.8.0). Unlike approvalRules, they exempt a
// table's first capture before they check for an earlier rejection or any other guard.
var approvalRulesOfFormat8 = []approvalRule{
	{captureCase.isReviewedRollback, reasonRollback},
	{captureCase.isRollback, ""},
	{captureCase.isFirst, ""},
	{captureCase.isUnchanged, ""},
	{captureCase.isRisky, ReasonRisk},
	{captureCase.wasAlwaysApproved, reasonApproveAlways},
	{captureCase.becomesAlwaysApproved, reasonApproveAlways},
	{captureCase.afterRollback, ReasonAfterRollback},
	{captureCase.afterRejection, reasonAfterRejection},
}

// approvalReasons returns the reasons why the capture needs approval, or nil if it needs none.
func (c captureCase) approvalReasons(stateFormat uint32) (reasons []string) {
	rules := approvalRules
	if stateFormat < format.TableIdentities {
		rules = approvalRulesOfFormat8
	}
	for _, rule := range rules {
		switch {
		case !rule.applies(c):
		case rule.reason == "":
			return reasons
		default:
			reasons = append(reasons, rule.reason)
		}
	}
	return reasons
}

func (c captureCase) isRollback() bool { return c.capture.RollbackTo != "" }
func (c captureCase) isReviewedRollback() bool {
	return c.isRollback() && c.policy.RollbackRequiresApproval
}

func (c captureCase) has(effect pb.CaptureEffect) bool {
	return c.capture.Comparison.effect() == effect
}

func (c captureCase) isUnchanged() bool  { return c.has(pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED) }
func (c captureCase) isWidened() bool    { return c.has(pb.CaptureEffect_CAPTURE_EFFECT_WIDENED) }
func (c captureCase) isUncompared() bool { return c.has(pb.CaptureEffect_CAPTURE_EFFECT_UNCOMPARED) }
func (c captureCase) isFirst() bool      { return c.has(pb.CaptureEffect_CAPTURE_EFFECT_FIRST) }

func (c captureCase) afterRejection() bool    { return c.guards.rejection }
func (c captureCase) afterRollback() bool     { return c.guards.rollback }
func (c captureCase) afterRemoval() bool      { return c.guards.removal }
func (c captureCase) wasAlwaysApproved() bool { return c.guards.approveAlways }

func (c captureCase) becomesAlwaysApproved() bool {
	return c.capture.Comparison.ApproveAlways && !c.guards.approveAlways
}

func (c captureCase) isRisky() bool {
	threshold := High // a policy can lower this, but not raise it
	if c.policy.MinimumRisk != RiskNone {
		threshold = min(threshold, c.policy.MinimumRisk)
	}
	return c.capture.Comparison.Risk >= threshold
}

// captureApprovalReasons returns the reasons why a capture of t needs approval under the current policy and guards, or
// nil if it needs none.
func (c *change) captureApprovalReasons(t *CapturedTable, capture *Capture) []string {
	policy := effectivePolicy(c.meta.Settings, c.environments.get(t.Environment), t.Environment)
	return captureCase{policy: policy, guards: c.guardsOf(t, capture), capture: capture}.approvalReasons(c.meta.Format)
}

// CaptureNeedsApproval reports whether new rows for the active version would await approval, given their comparison.
func (s *State) CaptureNeedsApproval(environment, table string, comparison *pb.CaptureComparison) bool {
	t := s.CapturedTable(environment, table)
	if t == nil {
		t = &CapturedTable{Environment: environment}
	}
	return len(newChange(s, Entry{}, nil).captureApprovalReasons(t, &Capture{Comparison: comparisonOf(comparison)})) > 0
}
