//go:build linux

package main

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/check"
	"github.com/honua-io/honua-gitops/test/chaos/report"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

// Rounds fill the time that was asked for. While too few faults were done there are more rounds, for at most three
// times as long.
func TestRounds(t *testing.T) {
	for _, test := range []struct {
		name          string
		length, round time.Duration
		missing       bool
		want          []time.Duration
	}{
		{"one", time.Minute, 90 * time.Second, false, []time.Duration{time.Minute}},
		{"a last one that is shorter", 3 * time.Minute, 80 * time.Second, false, []time.Duration{80 * time.Second, 80 * time.Second, 20 * time.Second}},
		{"too little was done", 20 * time.Second, 90 * time.Second, true, []time.Duration{20 * time.Second, 20 * time.Second, 20 * time.Second}},
		{"too little was done in long rounds", time.Minute, 45 * time.Second, true, []time.Duration{
			45 * time.Second, 15 * time.Second, 45 * time.Second, 45 * time.Second, 45 * time.Second,
		}},
	} {
		s := settings{length: test.length, round: test.round}
		if test.missing {
			s.least = map[schedule.Kind]int{schedule.Pause: 1}
		}
		var sum report.Sum
		var spent time.Duration
		for i := 0; ; i++ {
			next, _ := s.next(spent, &sum)
			if i == len(test.want) || next == 0 {
				if i != len(test.want) || next != 0 {
					t.Errorf("%s: after %d rounds comes one of %s", test.name, i, next)
				}
				break
			}
			if next != test.want[i] {
				t.Errorf("%s: round %d takes %s, not %s", test.name, i, next, test.want[i])
			}
			spent += next
		}
	}
}

// A short run makes each kind of fault as often as requested, whatever its seed is, because its last rounds only make the kinds
// that are still missing.
func TestShortRunsDoWhatIsAskedFor(t *testing.T) {
	s := settings{
		length: 23 * time.Second, round: 90 * time.Second, kinds: []schedule.Kind{schedule.Partition, schedule.Pause, schedule.Power},
		least: map[schedule.Kind]int{schedule.Partition: 2, schedule.Pause: 2, schedule.Power: 5},
	}
	more := 0
	for seed := range uint64(5000) {
		sum := report.Sum{Done: map[string]int{}}
		for spent := time.Duration(0); ; more++ {
			length, kinds := s.next(spent, &sum)
			if length == 0 {
				break
			}
			for _, fault := range schedule.Make(schedule.Config{Seed: 1000*seed + uint64(spent), Length: length, Nodes: 3, Kinds: kinds}) {
				sum.Done[string(fault.Kind)]++
			}
			spent += length
		}
		if few := sum.Shortfall(s.least); few != "" {
			t.Errorf("seed %d: %s", seed, few)
		}
	}
	if more == 5000 {
		t.Error("no run needed a second round")
	}
}

func TestFullRunNeedsARollbackThatWasNotExcused(t *testing.T) {
	for _, test := range []struct {
		length            time.Duration
		accepted, excused int
		lacks             bool
	}{
		{10 * time.Minute, 0, 0, true},
		{10 * time.Minute, 5, 5, true},
		{10 * time.Minute, 5, 4, false},
		{time.Minute, 0, 0, false},
	} {
		s := settings{length: test.length}
		sum := report.Sum{Verdict: check.Verdict{Rollbacks: test.accepted, ExcusedRollbacks: test.excused}}
		if got := s.lacksRollbacks(&sum); got != test.lacks {
			t.Errorf("%+v: got %t", test, got)
		}
	}
}
