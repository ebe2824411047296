package planning

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Capture returns the plan of a capture that changes the features of some layers, judged by the policy in effect. It also
// returns the errors that keep the capture from being published.
func Capture(state *fsm.State, environment string, changes []plans.LayerData) (plans.Plan, []model.Problem) {
	r := captureRequest(state, environment)
	plan := plans.Plan{Environment: environment, Risk: model.RiskLow}
	r.addData(&plan, changes)
	var errs []model.Problem
	for _, change := range changes {
		errs = append(errs, addDataWarnings(&plan, change)...)
	}
	return plan, errs
}

func captureRequest(state *fsm.State, environment string) Request {
	return Request{Environment: environment, Before: Version{Policy: fsm.PolicyInForce(state, environment).Canonical}, capturing: true}
}
