package policy

import (
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// read returns the policy of production in a file.
func readFile(t *testing.T, entry string) (Policy, []model.Problem) {
	t.Helper()
	document, problems := Parse(File, []byte("environments:\n  production:\n    "+entry+"\n"))
	if len(problems) > 0 {
		return Policy{}, problems
	}
	p, err := Resolve("production", document.For("production"), nil)
	if err != nil {
		t.Fatal(err)
	}
	return p, nil
}

func TestGateAndRemovedFeatures(t *testing.T) {
	p, problems := readFile(t, `after: { environment: staging, healthyFor: "24:00:00" }`)
	if want := (Gate{Environment: "staging", HealthyFor: 24 * time.Hour}); p.After != want || len(problems) > 0 {
		t.Errorf("%+v, %v", p.After, problems)
	}
	value, err := p.Value()
	if err != nil || value.GetAfter().GetEnvironment() != "staging" || value.GetAfter().GetHealthyForMs() != 86_400_000 {
		t.Errorf("%+v, %v", value.GetAfter(), err)
	}
	again, err := FromNormalised(value.GetCanonical())
	if err != nil || again.After != p.After {
		t.Errorf("read again: %+v, %v", again.After, err)
	}
	p, problems = readFile(t, `removedFeaturesRisk: { share: 0, risk: Critical }`)
	if want := (RemovedFeatures{0, model.RiskCritical}); p.RemovedFeaturesRisk != want || len(problems) > 0 {
		t.Errorf("%+v, %v", p.RemovedFeaturesRisk, problems)
	}
	if canonical, err := p.Normalise(); err != nil || !strings.HasSuffix(string(canonical), `"removedFeaturesRisk":{"share":0,"risk":"Critical"}}`) {
		t.Errorf("%s, %v", canonical, err)
	}
	for entry, want := range map[string]string{
		`after: staging`:                                      "must be a mapping",
		`after: { healthyFor: 1h }`:                           "after.environment: is required",
		`after: { environment: staging, healthyFor: 0s }`:     "must be from 1 second",
		`after: { environment: staging, healthyFor: 9000h }`:  "to 365 days",
		`after: { environment: "a b" }`:                       "must be the name of an environment",
		`after: { environment: staging, healthy: 1h }`:        "unknown key",
		`removedFeaturesRisk: { share: 0.5 }`:                 "removedFeaturesRisk.risk: is required",
		`removedFeaturesRisk: { share: 1.5, risk: High }`:     "must be a number from 0 to 1",
		`removedFeaturesRisk: { share: .nan, risk: High }`:    "must be a number from 0 to 1",
		`removedFeaturesRisk: { share: "0.5", risk: High }`:   "must be a number",
		`removedFeaturesRisk: { share: 0.5, risk: Enormous }`: "must be one of",
	} {
		if _, problems := readFile(t, entry); len(problems) == 0 || !strings.Contains(problems[0].Error(), want) {
			t.Errorf("%s: %v", entry, problems)
		}
	}
}

// A policy that does without the new keys keeps its canonical form, and with it the approvals that were given.
func TestEarlierKeys(t *testing.T) {
	if _, newer := Default("production").Earlier(); newer {
		t.Error("the defaults need a later format")
	}
	for _, entry := range []string{`after: { environment: staging }`, `removedFeaturesRisk: { share: 0.1, risk: High }`} {
		p, _ := readFile(t, entry)
		earlier, newer := p.Earlier()
		got, _ := earlier.Normalise()
		want, _ := Default("production").Normalise()
		if !newer || string(got) != string(want) {
			t.Errorf("%s: %v, %s", entry, newer, got)
		}
	}
}

func TestRiskOfRemovedFeatures(t *testing.T) {
	r := RemovedFeatures{0.5, model.RiskHigh}
	for _, test := range []struct {
		removed, before int
		want            model.Risk
	}{{0, 0, 0}, {0, 10, 0}, {5, 10, 0}, {6, 10, model.RiskHigh}, {1, 1, model.RiskHigh}} {
		if got := r.Of(test.removed, test.before); got != test.want {
			t.Errorf("%d of %d: %v", test.removed, test.before, got)
		}
	}
}

// A loss that is not known counts as the greatest that is possible.
func TestRiskOfComparedData(t *testing.T) {
	half := RemovedFeatures{0.5, model.RiskHigh}
	never := RemovedFeatures{1, model.RiskHigh}
	ten := 10
	six := 6
	four := 4
	for _, test := range []struct {
		change datachange.Summary
		want   model.Risk
	}{
		{datachange.Summary{Compared: true, Removed: 6, Added: 6, Before: &ten, After: &ten}, model.RiskHigh},
		{datachange.Summary{Compared: true, Removed: 4, Before: &ten, After: &six}, 0},
		{datachange.Summary{Before: &ten, After: &four}, model.RiskHigh},
		{datachange.Summary{Before: &ten, After: &six}, 0},
		{datachange.Summary{Before: &six, After: &ten}, 0},
		{datachange.Summary{Before: &ten}, model.RiskHigh},
		{datachange.Summary{}, model.RiskHigh},
	} {
		if got := half.Judge(test.change); got != test.want {
			t.Errorf("%v: %v", test.change, got)
		}
		if got := never.Judge(test.change); got != 0 {
			t.Errorf("%v has the risk %v, which the policy rules out", test.change, got)
		}
	}
}

func TestMisfit(t *testing.T) {
	known := map[string]Follower{
		"production": {"main", "staging"}, "staging": {"main", ""}, "self": {"main", "self"}, "lost": {"main", "stagin"},
		"apart": {"next", "staging"}, "a": {"main", "b"}, "b": {"main", "c"}, "c": {"main", "b"},
		"tagged": {"tag:1.x", ""}, "release": {"tag:1.x", "tagged"},
	}
	for environment, want := range map[string]string{
		"production": "", "staging": "", "self": "cannot wait for itself", "lost": `no environment "stagin"; did you mean "staging"`,
		"apart": "both must follow the same", "a": "", "b": "b after c after b", "c": "c after b after c",
		"tagged": "", "release": "does not work with tags",
	} {
		if got := Misfit(environment, known); (want == "" && got != "") || !strings.Contains(got, want) {
			t.Errorf("%s: %q", environment, got)
		}
	}
	document, problems := Parse(File, []byte("environments:\n  production:\n    requiresApproval: true\n  staging:\n    after: {environment: production}\n"))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	if got := document.Misfits("staging", known); len(got) > 0 {
		t.Errorf("the file ends production's wait, and %v", got)
	}
	delete(document.Environments, "production")
	if got := document.Misfits("staging", known); len(got) != 1 || got[0].Line != 4 {
		t.Errorf("%v", got)
	}
}
