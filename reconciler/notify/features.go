package notify

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// maxLayers is how many layers a message names, and how many entries of the plan's other lists.
const maxLayers = 5

// planOf returns the plan of an event's deployment. It is empty if the event is not about the deployment becoming active.
func planOf(state *fsm.State, e *fsm.Event) plans.Plan {
	d := state.Deployment(e.DeploymentID)
	aboutActivation := e.Kind == fsm.EventApproval || e.Kind == fsm.EventReminder || e.Kind == fsm.EventCompleted
	if d == nil || len(d.Plan) == 0 || e.RollbackTo != "" || !aboutActivation {
		return plans.Plan{}
	}
	plan, err := plans.Decode(d.Plan)
	if err != nil {
		return plans.Plan{} // the message says what matters without it
	}
	notices := planning.NewNotices(state, nil, func(string) bool { return false }) // a target may be for one environment only
	plan.Warnings = slices.Concat(planning.NoticeTexts(notices.Of(d)), gateWarnings(d), plan.Warnings)
	return plan.WithoutFilters()
}

// planSummary is what a message says of a plan, in the words of the plan.
type planSummary struct {
	// RiskReasons has the changes that give the plan its risk.
	RiskReasons string `json:"riskReasons,omitempty"`
	// Features says how the features and columns of layers change.
	Features string `json:"features,omitempty"`
	// Values has the fields whose values the plan shows, such as those of the policy and of settings.
	Values     string `json:"values,omitempty"`
	Migrations string `json:"migrations,omitempty"`
	Warnings   string `json:"warnings,omitempty"`
}

func summarize(plan plans.Plan) planSummary {
	var layers, values []string
	add := func(i plans.Item) {
		summary := i.Summary()
		switch {
		case summary == "":
		case i.Kind == plans.KindLayer:
			layers = append(layers, i.ID+": "+summary)
		default:
			values = append(values, fmt.Sprintf("%s %s (%s)", i.Kind, i.ID, summary))
		}
	}
	for _, i := range plan.Removed {
		add(i)
	}
	for _, c := range plan.Modified {
		add(c.Item)
		var fields []string
		for _, v := range c.Values {
			fields = append(fields, v.String())
		}
		if len(fields) > 0 { // in reverse, because the policy matters most and is the last in a plan
			values = slices.Insert(values, 0, fmt.Sprintf("%s %s (%s)", c.Kind, c.ID, strings.Join(fields, ", ")))
		}
	}
	for _, i := range plan.Added {
		add(i)
	}
	return planSummary{
		RiskReasons: strings.Join(plan.RiskReasons, "; "),
		Features:    firstFew(layers, "layers"), Values: firstFew(values, "changes"),
		Migrations: firstFew(plan.Migrations, "tables"), Warnings: firstFew(plan.Warnings, "warnings"),
	}
}

func firstFew(texts []string, what string) string {
	if more := len(texts) - maxLayers; more > 0 {
		texts = append(texts[:maxLayers:maxLayers], fmt.Sprintf("and %d more %s", more, what))
	}
	return strings.Join(texts, "; ")
}

// addPlan adds what a deployment changes to its message.
func (m *message) addPlan(plan plans.Plan) {
	m.plan = summarize(plan)
	m.add("Why this risk", m.plan.RiskReasons)
	m.add("Features", m.plan.Features)
	m.add("Values", m.plan.Values)
	m.add("Migrations", m.plan.Migrations)
	m.add("Warnings", m.plan.Warnings)
}
