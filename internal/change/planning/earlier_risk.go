package planning

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// KeepRisk gives a plan at least the risk of an earlier plan of the same two versions, which was decided to be risk. Another
// release may rate the same change lower, and an upgrade must not take away the need for an approval (I5). A risk that only
// holds caused ends with them.
func KeepRisk(plan *plans.Plan, earlier plans.Plan, risk model.Risk) {
	if slices.ContainsFunc(earlier.Reasons, isHold) {
		risk = min(risk, riskWithoutHolds(earlier))
	}
	if risk <= riskWithoutHolds(*plan) {
		return
	}
	// The reason is not added to plan.Risks, because the approvers have seen this risk.
	reason := plans.Reason{Code: model.ReasonEarlierRisk, Risk: risk, Message: "an earlier plan of this change had this risk"}
	plan.Reasons = append(plan.Reasons, reason)
	slices.SortStableFunc(plan.Reasons, func(a, b plans.Reason) int { return cmp.Compare(b.Risk, a.Risk) })
	if plan.Risk < risk {
		plan.Risk = risk
		plan.RiskReasons = []string{reason.Message}
	}
}

func isHold(reason plans.Reason) bool { return reason.Code == model.ReasonHeld }

func riskWithoutHolds(plan plans.Plan) model.Risk {
	risk := model.RiskLow
	for _, reason := range plan.Reasons {
		if !isHold(reason) {
			risk = max(risk, reason.Risk)
		}
	}
	return risk
}
