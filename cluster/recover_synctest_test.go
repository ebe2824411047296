package cluster

import (
	"slices"
	"testing"
	"time"
)

func TestPlanOfARecovery(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		term, index := l.leader().node.leading.Load().Number, ms[0].mustPropose("first").Index
		time.Sleep(time.Second)
		l.halt(ms[:]...)
		plan, err := PlanRecovery("a", ms[0].cfg.DataDirectory, l.logger())
		if err != nil || plan.LastTerm < term || plan.LastIndex < index || !slices.Contains(plan.Before, Server{"b", "10.0.0.2:7701", true}) {
			l.t.Errorf("%+v, %v", plan, err)
		}
	})
}
