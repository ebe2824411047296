package datachange

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestSummaryInWords(t *testing.T) {
	number := func(n int) *int { return &n }
	for _, test := range []struct {
		change Summary
		want   string
	}{
		{Summary{Added: 12, Removed: 3, Moved: 2, Changed: 1, Compared: true}, "12 added, 3 removed, 2 moved, 1 changed"},
		{Summary{Added: 1234567, Compared: true}, "1,234,567 added"},
		{Summary{Compared: true, Before: number(7), After: number(7)}, "no feature changes"},
		{Summary{Before: number(3_000_000), After: number(3_000_120), Reason: "too many to compare"}, "3,000,000 features before, 3,000,120 after; too many to compare"},
		{Summary{After: number(7), Reason: "why"}, "7 features after; why"},
		{Summary{Before: number(7), After: number(7), Reason: "why", ExtentBefore: []float64{7, 47, 8, 48}, ExtentAfter: []float64{7, 47, 8.25, 48}},
			"7 features before (in the box 7, 47, 8, 48), 7 after (in the box 7, 47, 8.25, 48); why"},
		{Summary{Reason: "why"}, "not compared: why"},
		{Summary{Removed: 900, Before: number(1000), Compared: true, Risk: model.RiskHigh}, "900 removed, of 1,000"},
		{Summary{Before: number(1000), After: number(100), Reason: "why", Risk: model.RiskHigh},
			"1,000 features before, 100 after; why"},
		{Summary{Moved: 1, MedianMove: 12, LargestMove: 12, Compared: true}, "1 moved (12 m)"},
		{Summary{Moved: 1, Reshaped: 1, MedianMove: 0.4, LargestMove: 0.4, Compared: true}, "1 reshaped"},
		{Summary{Moved: 3, Reshaped: 1, MedianMove: 5, LargestMove: 90, Compared: true}, "2 moved, 1 reshaped (centres move up to 90 m)"},
		{Summary{Moved: 2, MedianMove: 228, LargestMove: 231, Compared: true}, "2 moved (median 230 m)"},
		{Summary{Compared: true, Incomplete: true}, "the export says that it is incomplete"}, // as an earlier release stored it
	} {
		if got := test.change.String(); got != test.want {
			t.Errorf("%q, not %q", got, test.want)
		}
	}
}
