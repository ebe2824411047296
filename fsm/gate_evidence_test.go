package fsm

import (
	"testing"
)

func TestEvidenceDiffersInEveryList(t *testing.T) {
	for _, e := range []*Evidence{{Since: 1}, {Tried: []string{"a"}}, {Untried: []string{"a"}}, {Rejected: []string{"a"}}, {Replaced: []Replacement{{}}}} {
		if e.equal(&Evidence{}) || !e.equal(e) {
			t.Errorf("%+v", e)
		}
	}
}

func TestPeriodsOfATrial(t *testing.T) {
	trial := &Trial{Name: "roads", Periods: []period{{Definition: "d1", Since: 10, Until: 20}, {Definition: "d2", Since: 20}}}
	for at, want := range map[int64]string{9: "", 10: "d1", 20: "d2", 99: "d2"} {
		if got := trial.periodAt(at); got.Definition != want {
			t.Errorf("at %d: %+v", at, got)
		}
	}
	if got := (&Trial{Name: "roads"}).current(); got != (Component{Name: "roads"}) {
		t.Errorf("without a period: %+v", got)
	}
}
