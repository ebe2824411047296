package policy

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

func hoursEntry(start, end int) string {
	return fmt.Sprintf(`allowedHours: {start: "%02d:00", end: "%02d:00"}`, start, end)
}

func TestI24StricterTakesEachFieldOnItsOwn(t *testing.T) {
	const (
		winter = `{from: "2030-12-20", to: "2030-12-26", reason: winter}`
		summer = `{from: "2030-07-20", to: "2030-07-26", reason: summer}`
	)
	office := hoursEntry(9, 17)
	for _, test := range []struct{ current, target, want, unrestored string }{
		{
			"", "minimumApprovers: 2, forbidAuthorApproval: true, afterRollback: auto",
			"minimumApprovers: 2, forbidAuthorApproval: true", "",
		},
		{
			"requiresApproval: true, autoRollback: false, rollbackRequiresApproval: true", "forcePush: allow",
			"requiresApproval: true, rollbackRequiresApproval: true", "",
		},
		{
			"minimumRiskLevelForApproval: Low, approvalTimeout: 1h", "approvalTimeout: 2h, stagingTimeout: 5m",
			"minimumRiskLevelForApproval: Low, approvalTimeout: 2h, stagingTimeout: 5m", "",
		},
		{"", office + ", timeZone: Asia/Tokyo", office + ", timeZone: Asia/Tokyo", ""},
		{office + ", timeZone: Asia/Tokyo", "", office + ", timeZone: Asia/Tokyo", ""},
		{office, "allowedDays: [Monday]", office + ", allowedDays: [Monday]", ""},
		{office, hoursEntry(12, 20), hoursEntry(12, 17), ""},
		{hoursEntry(22, 6), hoursEntry(1, 5), hoursEntry(1, 5), ""},
		{"allowedDays: [Monday, Tuesday]", "allowedDays: [Tuesday, Friday]", "allowedDays: [Tuesday]", ""},
		{"allowedDays: [Monday]", "allowedDays: [Friday]", "allowedDays: [Monday]", "allowedDays"},
		{office, hoursEntry(22, 6), office, "allowedHours"},
		{hoursEntry(5, 23), hoursEntry(22, 6), hoursEntry(5, 23), "allowedHours"}, // two spans
		{office, office + ", timeZone: Asia/Tokyo", office, "timeZone"},
		{"blackouts: [" + winter + "]", "blackouts: [" + summer + "]", "blackouts: [" + summer + ", " + winter + "]", ""},
		{"", "after: {environment: staging, feeds: [buses]}", "after: {environment: staging}", ""},
		{
			"after: {environment: staging, healthyFor: 2h, feeds: [buses, trams]}", "after: {environment: staging, feeds: [trams, ships]}",
			"after: {environment: staging, healthyFor: 2h, feeds: [trams]}", "",
		},
		{"after: {environment: staging}", "after: {environment: test, healthyFor: 2h}", "after: {environment: staging}", "after"},
		{"removedFeaturesRisk: {share: 0.1, risk: Medium}", "", "removedFeaturesRisk: {share: 0.1, risk: High}", ""},
		{"removedFeaturesRisk: {share: 0.5, risk: High}", "", "removedFeaturesRisk: {share: 0.2, risk: High}", ""},
		{
			"removedFeaturesRisk: {share: 0.5, risk: Medium}", "removedFeaturesRisk: {share: 0.8, risk: High}",
			"removedFeaturesRisk: {share: 0.5, risk: High}", "",
		},
		{"", "removedFeaturesRisk: {share: 0.4, risk: Critical}", "removedFeaturesRisk: {share: 0.2, risk: Critical}", ""},
	} {
		target := parsedPolicy(t, test.target)
		result := Stricter(parsedPolicy(t, test.current), target)
		got, _ := result.Normalise()
		want, _ := parsedPolicy(t, test.want).Normalise()
		if unrestored := strings.Join(Weakened(target, result), " "); string(got) != string(want) || unrestored != test.unrestored {
			t.Errorf("{%s} and {%s} give %s without %q, want {%s} without %q", test.current, test.target, got, unrestored, test.want, test.unrestored)
		}
	}
}

func TestI24StricterKeepsTheCurrentBlackoutsIfBothAreTooMany(t *testing.T) {
	inYear := func(year int) Policy {
		p := Default("staging")
		for day := range maxBlackouts {
			from := time.Date(year, 1, 1+day, 0, 0, 0, 0, time.UTC)
			p.Window.Blackouts = append(p.Window.Blackouts, Blackout{From: from, To: from.Add(time.Hour)})
		}
		return p
	}
	current := inYear(2030)
	target := inYear(2031)
	result := Stricter(current, target)
	if len(Weakened(current, result)) > 0 || strings.Join(Weakened(target, result), " ") != blackoutsKey {
		t.Errorf("it weakens %q, and does not restore %q", Weakened(current, result), Weakened(target, result))
	}
}

// The calendar is the reference here: the result is never open when the current window is closed, and if it is open when
// the target's is closed, that is reported.
func TestI24StricterWindowOpensNoNewTime(t *testing.T) {
	seed.LogCommand(t)
	policies := rapid.Custom(func(t *rapid.T) Policy {
		p := Default("staging")
		p.Window.Days = rapid.SliceOfDistinct(rapid.Map(rapid.IntRange(0, 6), func(d int) time.Weekday { return time.Weekday(d) }), rapid.ID).Draw(t, "days")
		p.Window.Start = 60 * rapid.IntRange(0, 23).Draw(t, "start")
		p.Window.End = (p.Window.Start+60*rapid.IntRange(1, 23).Draw(t, "length")-1)%minutesPerDay + 1
		return p
	})
	rapid.Check(t, func(t *rapid.T) {
		current := policies.Draw(t, "current")
		target := policies.Draw(t, "target")
		result := Stricter(current, target)
		opens := false
		exceedsTarget := false
		for hour := range 7 * 24 {
			at := time.Date(2030, 1, 1, hour, 30, 0, 0, time.UTC)
			if result.Window.Open(at) && !current.Window.Open(at) {
				t.Fatalf("%+v is open at %s", result.Window, at)
			}
			opens = opens || result.Window.Open(at)
			exceedsTarget = exceedsTarget || (result.Window.Open(at) && !target.Window.Open(at))
		}
		if reported := Weakened(target, result); !opens || exceedsTarget != (len(reported) > 0) {
			t.Fatalf("%+v opens: %t, exceeds the target: %t, reported: %q", result.Window, opens, exceedsTarget, reported)
		}
	})
}
