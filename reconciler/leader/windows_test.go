package leader

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
)

func TestWindowPredictsADeploymentsStart(t *testing.T) {
	const wednesday = start + (3600+46*60+40)*1000 // the next midnight
	r := newRig(t, policyOf(t, func(p *policy.Policy) { p.Window.Days = []time.Weekday{time.Wednesday} }))
	r.create("c1", "one")
	d := r.store.State().Deployment(r.env().CurrentID)
	cache := windows{}
	for _, test := range []struct {
		pause *fsm.Pause
		want  int64
	}{{nil, wednesday}, {&fsm.Pause{Until: wednesday + 1000}, wednesday + 1000}, {&fsm.Pause{}, 0}} {
		r.env().Pause = test.pause
		if got := cache.begins(r.store.State(), r.env(), d, start); got != test.want || len(cache) != 1 {
			t.Errorf("%+v: after %d ms; %d windows are cached", test.pause, got-start, len(cache))
		}
	}
}

func TestOnlyLimitedWindowsNeedAClock(t *testing.T) {
	for i, alter := range []func(*policy.Policy){
		func(*policy.Policy) {},
		func(p *policy.Policy) { p.Window.Start = 60 },
		func(p *policy.Policy) { p.Window.End = 60 },
		func(p *policy.Policy) {
			p.Window.Blackouts = []policy.Blackout{{From: time.Unix(1, 0), To: time.Unix(2, 0), Reason: "r"}}
		},
	} {
		if got := (windows{}).limited(&fsm.Policy{Canonical: policyOf(t, alter).GetCanonical()}); got != (i > 0) {
			t.Errorf("policy %d: %t", i, got)
		}
	}
	if (windows{}).limited(nil) || !(windows{}).limited(&fsm.Policy{Canonical: []byte("unreadable")}) {
		t.Error("no policy has no window, and one that cannot be read may have one")
	}
}
