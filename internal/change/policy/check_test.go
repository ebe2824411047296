package policy

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Policies that do not come from a file have the same limits. In each case, only one value is wrong.
func TestEachLimitOfAPolicy(t *testing.T) {
	good := Default("production")
	if err := good.check(); err != nil {
		t.Fatal(err)
	}
	for name, tests := range map[string][]func(*Policy){
		"minimumApprovers": {func(p *Policy) { p.MinimumApprovers = 0 }, func(p *Policy) { p.MinimumApprovers = maxApprovers + 1 }},
		"approvalTimeout":  {func(p *Policy) { p.ApprovalTimeout = minTimeout - 1 }, func(p *Policy) { p.ApprovalTimeout = maxApprovalTimeout + 1 }},
		"healthCheckTimeout": {
			func(p *Policy) { p.HealthCheckTimeout = minTimeout - 1 }, func(p *Policy) { p.HealthCheckTimeout = maxStepTimeout + 1 },
		},
		"stagingTimeout": {func(p *Policy) { p.StagingTimeout = minTimeout - 1 }, func(p *Policy) { p.StagingTimeout = maxStepTimeout + 1 }},
		"afterRollback":  {func(p *Policy) { p.AfterRollback = Allow }},
		"forcePush":      {func(p *Policy) { p.ForcePush = Auto }},
		"minimumRiskLevelForApproval": {
			func(p *Policy) { p.MinimumRiskLevelForApproval = model.RiskLow - 1 }, func(p *Policy) { p.MinimumRiskLevelForApproval = model.RiskCritical + 1 },
		},
	} {
		for i, alter := range tests {
			wrong := good
			alter(&wrong)
			if err := wrong.check(); !errors.Is(err, errRange) || !strings.Contains(err.Error(), name) {
				t.Errorf("%s, case %d: %v", name, i, err)
			}
		}
	}
}

func TestEachLimitOfAWindow(t *testing.T) {
	from := time.Date(2026, 12, 24, 0, 0, 0, 0, time.UTC)
	for name, w := range map[string]Window{
		"begins before the day":      {Start: -1, End: 60},
		"begins after the day":       {Start: minutesPerDay, End: 60},
		"ends before the day":        {Start: 60, End: -1},
		"ends after the day":         {Start: 60, End: minutesPerDay + 1},
		"a blackout that never ends": {Blackouts: []Blackout{{From: from, To: from.Add(maxBlackout + 1)}}},
		"a blackout that ends first": {Blackouts: []Blackout{{From: from, To: from}}},
	} {
		if _, err := w.resolved(); !errors.Is(err, errWindow) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := (Window{Start: 0, End: minutesPerDay, Blackouts: []Blackout{{From: from, To: from.Add(maxBlackout)}}}).resolved(); err != nil {
		t.Error(err)
	}
}

// A window of the whole day is the same policy as no window, so that it needs no new approvals.
func TestWholeDayIsNoWindow(t *testing.T) {
	whole := Window{Start: 0, End: minutesPerDay}
	if hours := canonicalHours(whole); hours != nil {
		t.Errorf("the hours are %v", hours)
	}
	if hours := canonicalHours(Window{Start: 60, End: minutesPerDay}); hours == nil {
		t.Error("a part of the day has no hours")
	}
}

// A policy whose author marked it as null by mistake counts nevertheless.
func TestMarkedAsNothingIsAPolicy(t *testing.T) {
	doc, problems := Parse(File, []byte("environments:\n  staging: !!null { requiresApproval: true }\n"))
	if len(problems) > 0 || doc == nil || doc.For("staging") == nil {
		t.Errorf("%+v, %v", doc, problems)
	}
}
