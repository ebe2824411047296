package plans

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
)

// manyReasons returns a plan in which one different reason follows 10,000 similar ones.
func manyReasons() Plan {
	plan := Plan{Risk: model.RiskCritical, Reasons: []Reason{{Code: "service-removed", Risk: model.RiskCritical, Subject: "gis", Message: "the service is removed"}}}
	for i := range 10_000 {
		plan.Reasons = append(plan.Reasons, Reason{Code: "layer-table", Risk: model.RiskHigh, Subject: fmt.Sprint("l", i), Message: "the table changes"})
	}
	plan.Reasons = append(plan.Reasons,
		Reason{Code: "layer-srid", Risk: model.RiskHigh, Subject: "wells", Message: "the SRID changes"},
		Reason{Code: "layer-license", Risk: model.RiskMedium, Subject: "roads", Message: "license changed"})
	return plan
}

func TestLimitReasons(t *testing.T) {
	plan := manyReasons()
	limited := plan.LimitReasons(100).LimitReasons(4)
	var subjects []string
	for _, r := range limited.Reasons {
		subjects = append(subjects, r.Subject)
	}
	if got := strings.Join(subjects, " "); got != "gis l0 wells l1" || limited.OmittedReasons != 9999 {
		t.Errorf("kept %s, omitted %d", got, limited.OmittedReasons)
	}
	if !cmp.Equal(plan, manyReasons()) {
		t.Error("the original plan was changed")
	}
}

func TestVerdictIsBounded(t *testing.T) {
	var text, markdown, wide strings.Builder
	for _, err := range []error{(TextFormat{}).Write(&text, manyReasons()), WriteMarkdown(&markdown, manyReasons()), (TextFormat{Wide: true}).Write(&wide, manyReasons())} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, out := range []string{text.String(), markdown.String()} {
		if len(out) > 1000 || !strings.Contains(out, "wells: the SRID changes") || !strings.Contains(out, "and 9,993 more\n") {
			t.Errorf("the plan is:\n%s", out)
		}
	}
	if !strings.Contains(wide.String(), "  - roads: license changed (Medium)\n") {
		t.Error("the wide plan lacks its last reason")
	}
}

func TestReasonsOfEarlierReleases(t *testing.T) {
	plan := Plan{Risk: model.RiskCritical, RiskReasons: []string{"Service gis: value: 1 -> 2", "3 of 4 layers are removed", "and 6 more"}}.WithReasons()
	want := []Reason{
		{Code: "unclassified", Risk: model.RiskCritical, Subject: "gis", Message: "value: 1 -> 2"},
		{Code: "unclassified", Risk: model.RiskCritical, Message: "3 of 4 layers are removed"},
	}
	if diff := cmp.Diff(want, plan.WithReasons().Reasons); diff != "" || plan.WithReasons().OmittedReasons != 6 {
		t.Errorf("%d omitted; (-want +got):\n%s", plan.OmittedReasons, diff)
	}
}
