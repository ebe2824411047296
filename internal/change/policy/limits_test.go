package policy

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// The greatest and the least allowed values are accepted, and values beyond them are refused, in the file and in
// settings.
func TestLimitsOfAPolicy(t *testing.T) {
	day := func(after int) string { return time.Date(2026, 1, 1+after, 0, 0, 0, 0, time.UTC).Format(time.DateOnly) }
	blackouts := func(n int) string {
		var list []string
		for i := range n {
			list = append(list, fmt.Sprintf("{from: %s, to: %s, reason: r}", day(2*i), day(2*i)))
		}
		return "blackouts: [" + strings.Join(list, ", ") + "]"
	}
	for name, test := range map[string]struct{ taken, refused string }{
		"most approvers":       {"minimumApprovers: 100", "minimumApprovers: 101"},
		"least approvers":      {"minimumApprovers: 1", "minimumApprovers: 0"},
		"longest approval":     {"approvalTimeout: 8760h", "approvalTimeout: 8760h1s"},
		"shortest approval":    {"approvalTimeout: 1s", "approvalTimeout: 999ms"},
		"longest staging":      {"stagingTimeout: 24h", "stagingTimeout: 24h1s"},
		"longest verification": {"healthCheckTimeout: 24h", "healthCheckTimeout: 24h1s"},
		"first minute":         {"allowedHours: {start: '00:00', end: '00:01'}", "allowedHours: {start: '00:00', end: '00:00'}"},
		"last minute":          {"allowedHours: {start: '23:59', end: '24:00'}", "allowedHours: {start: '24:00', end: '23:59'}"},
		"longest blackout": {
			"blackouts: [{from: 2026-01-01T00:00, to: 2027-01-02T00:00, reason: r}]",
			"blackouts: [{from: 2026-01-01T00:00, to: 2027-01-02T00:00:01, reason: r}]",
		},
		"shortest blackout": {
			"blackouts: [{from: 2026-01-01T00:00:00, to: 2026-01-01T00:00:01, reason: r}]",
			"blackouts: [{from: 2026-01-01T00:00:00, to: 2026-01-01T00:00:00, reason: r}]",
		},
		"longest reason": {
			"blackouts: [{from: 2026-01-01, to: 2026-01-01, reason: " + strings.Repeat("r", 200) + "}]",
			"blackouts: [{from: 2026-01-01, to: 2026-01-01, reason: " + strings.Repeat("r", 201) + "}]",
		},
		"a reason": {
			"blackouts: [{from: 2026-01-01, to: 2026-01-01, reason: '.'}]", "blackouts: [{from: 2026-01-01, to: 2026-01-01, reason: ' '}]",
		},
		"first year": {
			"blackouts: [{from: 1970-01-01T00:00, to: 1970-01-02, reason: r}]", "blackouts: [{from: 1969-12-31T23:59, to: 1970-01-02, reason: r}]",
		},
		"largest file": {
			"{}\n#" + strings.Repeat("x", maxFile-4), "{}\n#" + strings.Repeat("x", maxFile-3),
		},
		"most blackouts": {blackouts(200), blackouts(201)},
	} {
		if _, problems := ParseEnvironment("x", "production", []byte(test.taken)); len(problems) > 0 {
			t.Errorf("%s: %v", name, problems)
		}
		if _, problems := ParseEnvironment("x", "production", []byte(test.refused)); len(problems) == 0 {
			t.Errorf("%s: a step further is taken", name)
		}
	}
}
