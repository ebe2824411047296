package policy

import (
	"slices"
	"strings"
	"testing"
)

func parsedPolicy(t *testing.T, entry string) Policy {
	t.Helper()
	p, err := FromNormalised([]byte("{" + entry + "}"))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestI24EveryKeyNamesItsWeakeningAndSurvivesARollback(t *testing.T) {
	for _, k := range keys() {
		if k.weakens == nil || k.keep == nil {
			t.Fatalf("the key %s must say what weakens it, and which value a rollback keeps", k.name)
		}
	}
	const (
		monday = "allowedDays: [Monday]"
		office = `allowedHours: {start: "09:00", end: "17:00"}`
		night  = `allowedHours: {start: "22:00", end: "06:00"}`
		gate   = "after: {environment: staging, healthyFor: 2h}"
	)
	blackout := func(from, to string) string {
		return `blackouts: [{from: "2030-12-` + from + `", to: "2030-12-` + to + `", reason: holidays}]`
	}
	tested := []string{"approvalTimeout", "healthCheckTimeout", "stagingTimeout"}
	for _, test := range []struct{ from, to, forth, back string }{
		{"requiresApproval: true", "requiresApproval: false", "requiresApproval", ""},
		{"minimumApprovers: 2", "minimumApprovers: 1", "minimumApprovers", ""},
		{"forbidAuthorApproval: true", "", "forbidAuthorApproval", ""},
		{"autoRollback: true", "autoRollback: false", "autoRollback", ""},
		{"rollbackRequiresApproval: true", "", "rollbackRequiresApproval", ""},
		{"afterRollback: approve", "afterRollback: auto", "afterRollback", ""},
		{"forcePush: approve", "forcePush: allow", "forcePush", ""},
		{"minimumRiskLevelForApproval: Low", "minimumRiskLevelForApproval: Medium", "minimumRiskLevelForApproval", ""},
		{monday, "", "allowedDays", ""},
		{monday, "allowedDays: [Monday, Friday]", "allowedDays", ""},
		{office, `allowedHours: {start: "08:00", end: "17:00"}`, "allowedHours", ""},
		{office, `allowedHours: {start: "09:00", end: "18:00"}`, "allowedHours", ""},
		{night, "", "allowedHours", ""},
		{night, `allowedHours: {start: "01:00", end: "05:00"}`, "", "allowedHours"},
		{office, night, "allowedHours", "allowedHours"},
		{monday, monday + ", " + night, "allowedHours", "allowedHours"}, // Monday night ends on Tuesday
		{office, office + ", timeZone: Asia/Tokyo", "timeZone", "timeZone"},
		{"", "timeZone: Asia/Tokyo", "", ""},
		{blackout("20", "26"), "", "blackouts", ""},
		{blackout("20", "26"), blackout("21", "26"), "blackouts", ""},
		{blackout("20", "26"), blackout("20", "25"), "blackouts", ""},
		{"after: {environment: staging}", "", "after", ""},
		{gate, "after: {environment: staging, healthyFor: 1h}", "after", ""},
		{gate, "after: {environment: staging, healthyFor: 2h, feeds: [buses]}", "after", ""},
		{"after: {environment: staging, tests: [smoke, tiles]}", "after: {environment: staging, tests: [smoke]}", "after", ""},
		{gate, "after: {environment: test, healthyFor: 2h}", "after", "after"},
		{"removedFeaturesRisk: {share: 0.1, risk: High}", "", "removedFeaturesRisk", ""},
		{"removedFeaturesRisk: {share: 0.3, risk: High}", "removedFeaturesRisk: {share: 0.3, risk: Low}", "removedFeaturesRisk", ""},
		// Any rule of its own replaces the sign count-dropped, which is stricter than this one.
		{"removedFeaturesRisk: {share: 0.4, risk: High}", "", "removedFeaturesRisk", "removedFeaturesRisk"},
		// It also applies to the layers that have their own limits, unlike the default.
		{"removedFeaturesRisk: {share: 0.5, risk: High}", "", "removedFeaturesRisk", "removedFeaturesRisk"},
		{"removedFeaturesRisk: {share: 0.8, risk: Medium}", "", "removedFeaturesRisk", "removedFeaturesRisk"},
		{"", "removedFeaturesRisk: {share: 1, risk: High}", "removedFeaturesRisk", ""},
		{"feeds: [buses]", "feeds: [buses, trams]", "feeds", ""},
		{"minimumApprovers: 2", "forbidAuthorApproval: true", "minimumApprovers", "forbidAuthorApproval"},
		{"approvalTimeout: 1h, healthCheckTimeout: 1h, stagingTimeout: 1h", "", "", ""},
	} {
		from := parsedPolicy(t, test.from)
		to := parsedPolicy(t, test.to)
		forth := strings.Join(Weakened(from, to), " ")
		back := strings.Join(Weakened(to, from), " ")
		if forth != test.forth || back != test.back || len(Weakened(from, from)) > 0 {
			t.Errorf("{%s} to {%s} weakens %q, and the way back %q", test.from, test.to, forth, back)
		}
		if lost := slices.Concat(Weakened(from, Stricter(from, to)), Weakened(to, Stricter(to, from))); len(lost) > 0 {
			t.Errorf("a rollback between {%s} and {%s} weakens %q", test.from, test.to, lost)
		}
		if unrestored := Weakened(from, Stricter(to, from)); test.back == "" && len(unrestored) > 0 {
			t.Errorf("a rollback from {%s} to the stricter {%s} does not restore %q", test.to, test.from, unrestored)
		}
		tested = append(tested, test.forth)
	}
	for _, k := range keys() {
		if !slices.Contains(tested, k.name) {
			t.Errorf("Weakened has no test for the key %s: is it a control?", k.name)
		}
	}
}
