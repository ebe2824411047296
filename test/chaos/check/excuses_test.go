package check

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

const (
	failureIndex = 50
	node1Silent  = "no answer at the deadline from node1"
)

// fault lasts from one second to another.
func fault(kind schedule.Kind, from, to time.Duration, hit ...string) history.Applied {
	return history.Applied{Kind: kind, Hit: hit, Done: true, From: from * time.Second, To: to * time.Second}
}

// roundWith returns a round of three voters, in which failureIndex was written between the seconds 30 and 33.
func roundWith(faults ...history.Applied) *Evidence {
	return &Evidence{
		Round: history.Round{Length: time.Minute},
		Nodes: []*Node{{ID: "node1"}, {ID: "node2"}, {ID: "node3"}},
		Calls: []history.Call{
			at(30, 31, history.Call{Kind: history.ReadEnvironment, AppliedIndex: failureIndex - 1}),
			at(32, 33, history.Call{Kind: history.ReadEnvironment, AppliedIndex: failureIndex}),
		},
		Faults: faults,
	}
}

func TestFaultsOfAMinorityExcuseOnlyItsRejections(t *testing.T) {
	timeout := failure{"staging_timeout", node1Silent, failureIndex}
	twoSilent := failure{"staging_timeout", node1Silent + ", node2", failureIndex}
	noMajority := failure{"no_majority", "no majority of the voters staged it before the deadline", failureIndex}
	rejection := failure{"staging_rejected", "node1: input/output error", failureIndex}
	killed := func(ids ...string) history.Applied { return fault(schedule.Kill, 29, 32, ids...) }
	missed := killed("node1", "node2")
	missed.Done = false
	for name, test := range map[string]struct {
		failure failure
		round   *Evidence
		want    bool
	}{
		"no fault":                      {timeout, roundWith(), false},
		"the named node":                {timeout, roundWith(killed("node1")), false},
		"another node":                  {timeout, roundWith(killed("node2")), false},
		"another node twice":            {timeout, roundWith(killed("node2"), killed("node2")), false},
		"both other nodes":              {timeout, roundWith(killed("node2"), killed("node3")), true},
		"one of two named nodes":        {twoSilent, roundWith(killed("node1")), false},
		"no name, and a minority":       {noMajority, roundWith(killed("node1")), false},
		"no name, and a majority":       {noMajority, roundWith(killed("node1", "node2")), true},
		"a fault that missed":           {timeout, roundWith(missed), false},
		"shortly before":                {timeout, roundWith(fault(schedule.Pause, 25, 29, "node1", "node2")), true},
		"long before":                   {timeout, roundWith(fault(schedule.Pause, 10, 14, "node1", "node2")), false},
		"afterwards":                    {timeout, roundWith(fault(schedule.Pause, 34, 36, "node1", "node2")), false},
		"throttled nodes":               {timeout, roundWith(fault(schedule.Throttle, 25, 35, "node1", "node2")), false},
		"a killed child":                {rejection, roundWith(fault(schedule.Child, 30, 31, "node1")), false},
		"a frozen node does not reject": {rejection, roundWith(fault(schedule.Pause, 25, 35, "node1")), false},
		"a broken disk":                 {rejection, roundWith(fault(schedule.Disk, 29, 32, "node1")), true},
		"another node's broken disk":    {rejection, roundWith(fault(schedule.Disk, 29, 32, "node2")), false},
	} {
		got := test.round.excuses(test.failure) || test.round.excusesRejection(test.failure)
		if got != test.want {
			t.Errorf("%s: excused is %t, want %t", name, got, test.want)
		}
	}
}
