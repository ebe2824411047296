package author

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/reviewpage"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// writePlanPage writes the review page of some plans. failed are the environments that have none.
func writePlanPage(ctx context.Context, w io.Writer, local *checkout.Checkout, plans []reviewpage.Plan, failed []string) error {
	page := &reviewpage.Page{Title: "Deployment plan", Noun: "Layer"}
	for _, environment := range failed {
		page.Errors = append(page.Errors, environment+" has no plan; honua validate shows why.")
	}
	changed := slices.DeleteFunc(slices.Clone(plans), reviewpage.Plan.Empty)
	if len(changed) > 0 {
		plans = changed
	}
	slices.SortStableFunc(plans, func(a, b reviewpage.Plan) int { return cmp.Compare(b.Risk, a.Risk) })
	if len(plans) == 1 {
		page.Title += " for " + plans[0].Environment
	}
	if len(plans) > 0 {
		page.Subtitle = describeSides(plans[0].Plan) + ". The maps have only public rows and columns."
	}
	if err := page.AddPlans(ctx, local.Indexes(), plans); err != nil {
		return err
	}
	return page.Write(w)
}

func describeSides(plan plans.Plan) string {
	switch {
	case plan.ConfigurationOf != "":
		return fmt.Sprintf("With the configuration of %s, at %.7s", plan.ConfigurationOf, plan.ToCommit)
	case plan.ToCommit == workingTree:
		return fmt.Sprintf("%.7s → working tree", plan.FromCommit)
	}
	return fmt.Sprintf("%.7s → %.7s", plan.FromCommit, plan.ToCommit)
}
