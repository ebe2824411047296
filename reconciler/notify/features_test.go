package notify

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A message about an approval says how many features change.
func TestMessagesCountFeatures(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${URL}"})
	id := r.approval()
	features := func(state *fsm.State, e *fsm.Event) string { return summarize(planOf(state, e)).Features }
	state := r.Store().State()
	if got := features(state, &fsm.Event{Kind: fsm.EventApproval, DeploymentID: id}); got != "" {
		t.Errorf("a plan without data says %q", got)
	}
	plan := plans.Plan{Risk: model.RiskLow}
	for i := range maxLayers + 2 {
		item := plans.Item{Kind: plans.KindLayer, ID: fmt.Sprintf("layer%d", i), Data: &datachange.Summary{Added: i + 1, Compared: true}}
		plan.Modified = append(plan.Modified, plans.Change{Item: item})
	}
	encoded, err := plans.Encode(plan)
	if err != nil {
		t.Fatal(err)
	}
	state.Deployment(id).Plan = encoded // only this test has the record
	want := "layer0: 1 added; layer1: 2 added; layer2: 3 added; layer3: 4 added; layer4: 5 added; and 2 more layers"
	for kind, said := range map[fsm.EventKind]string{fsm.EventApproval: want, fsm.EventReminder: want, fsm.EventCompleted: want, fsm.EventFailed: ""} {
		if got := features(state, &fsm.Event{Kind: kind, DeploymentID: id}); got != said {
			t.Errorf("%v: %q", kind, got)
		}
	}
	if got := features(state, &fsm.Event{Kind: fsm.EventApproval, DeploymentID: id, RollbackTo: "earlier"}); got != "" {
		t.Errorf("a rollback says %q", got)
	}
	all := r.server(ok(""))
	r.send("hook")
	if len(*all) != 1 || !strings.Contains((*all)[0].body, `"features":"`+want) {
		t.Errorf("the message is %+v", *all)
	}
}

// I19: a message has the columns, values, migrations and warnings of the plan.
func TestMessagesSayWhatThePlanSays(t *testing.T) {
	plan := plans.Plan{
		Modified:   []plans.Change{{Kind: plans.KindLayer, ID: "wells", Detail: "publishes the column phone"}},
		Added:      []plans.Item{{Kind: plans.KindSetting, ID: "Ogc.MaxLimit", Detail: "10000 -> 50"}},
		Migrations: []string{"pg needs the column phone in the table wells"}, Warnings: []string{"one", "two"},
	}
	plan.AddPolicy("production", "policy.yaml", []plans.FieldChange{{Field: "requiresApproval", Before: "true", After: "false"}})
	var m message
	m.addPlan(plan)
	want := []fact{
		{"Why this risk", "Policy production: requiresApproval: true -> false"},
		{"Features", "wells: publishes the column phone"},
		{"Values", "Policy production (requiresApproval: true -> false); Setting Ogc.MaxLimit (10000 -> 50)"},
		{"Migrations", "pg needs the column phone in the table wells"}, {"Warnings", "one; two"},
	}
	if !slices.Equal(m.facts, want) {
		t.Errorf("%q, not %q", m.facts, want)
	}
}

// A message gives the real reason for the risk, and says how a filter changes without quoting it.
func TestMessagesDescribeFiltersWithoutTheirText(t *testing.T) {
	modelOf := func(layers ...model.Layer) *model.Model {
		return &model.Model{Services: []model.Service{{ID: "s", Layers: layers}}, Settings: model.DefaultSettings()}
	}
	before := modelOf(model.Layer{ID: "homes", Filter: "name <> 'secret'"}, model.Layer{ID: "roads"})
	after := modelOf(model.Layer{ID: "homes"}, model.Layer{ID: "roads", Filter: "a = 'secret'"}, model.Layer{ID: "wells", Filter: "b = 'secret'"})
	encoded, err := plans.Encode(plans.Diff(before, after))
	if err != nil {
		t.Fatal(err)
	}
	r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${URL}"})
	id := r.approval()
	r.Store().State().Deployment(id).Plan = encoded // only this test has the record
	all := r.server(ok(""))
	r.send("hook")
	body := (*all)[0].body
	for _, want := range []string{
		`"riskReasons":"Layer homes: the filter is removed, so all rows become public`, "roads: a filter is added", "only rows that a filter selects",
	} {
		if !strings.Contains(body, want) || strings.Contains(body, "secret") {
			t.Errorf("want %q and no filter in %s", want, body)
		}
	}
}
