package clock

import (
	"testing"
	"time"
)

// I38. The times are milliseconds, and ten have passed since the start.
func TestResumedLowerBoundCountsUntilTheLeaderSendsItsTime(t *testing.T) {
	const machineStart = 1_000_000
	for name, test := range map[string]struct{ resumed, leader, lowerBound, latest int64 }{
		"a first start":           {0, 0, 0, machineStart + 10},
		"a slow machine":          {5_000_000, 0, 5_000_010, 5_000_010},
		"a fast machine":          {500_000, 0, 500_010, machineStart + 10},
		"a leader that is ahead":  {5_000_000, 9_000_000, 9_000_010, 9_000_010},
		"a leader that is behind": {5_000_000, 3_000_000, 3_000_010, 3_000_010},
	} {
		machine := time.UnixMilli(machineStart)
		c := NewCluster(func() time.Time { return machine }, func() int64 { return 0 })
		c.Resume(test.resumed)
		if test.leader != 0 {
			c.Set(test.leader)
		}
		machine = machine.Add(10 * time.Millisecond)
		if bound := c.LowerBound(); bound != test.lowerBound || c.Latest().UnixMilli() != test.latest {
			t.Errorf("%s: the lower bound is %d, and the latest time %d", name, bound, c.Latest().UnixMilli())
		}
	}
}
