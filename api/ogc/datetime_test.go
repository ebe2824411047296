package ogc

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

func TestIntervals(t *testing.T) {
	noon := time.Date(2026, 1, 2, 12, 0, 0, 0, time.UTC)
	midnight := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for text, want := range map[string]*cql.During{
		"2026-01-02t12:00:00z/..": {From: noon}, "/2026-01-02T12:00:00Z": {To: noon}, "2026-01-02T12:00:00Z/2026-12-31T23:59:60Z": {From: noon, To: midnight},
		"../0000-01-01T00:00:00Z": {To: time.Date(0, 1, 1, 0, 0, 0, 0, time.UTC)},
		"../":                     nil, "soon/..": nil, "../soon": nil, "2026-01-03/2026-01-02": nil,
	} {
		if got, err := parseInterval(text); (err != nil) != (want == nil) || (want != nil && (!got.From.Equal(want.From) || !got.To.Equal(want.To))) {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
}
