package clock

import (
	"context"
	"testing"
	"time"
)

var noon = time.Date(2026, 11, 21, 12, 0, 0, 0, time.UTC)

const day = 24 * time.Hour

func TestClusterClock(t *testing.T) {
	const never = -1
	// All times are relative to the right one. The replicated time is an hour old.
	for name, test := range map[string]struct {
		machine, sent, setAgo time.Duration
		now, earliest, latest time.Duration
	}{
		"a fast machine":               {machine: day, setAgo: 59 * time.Second, latest: day},
		"a slow machine":               {machine: -day, setAgo: 59 * time.Second},
		"a late call":                  {sent: -900 * time.Millisecond},
		"a fast machine is not set":    {machine: day, setAgo: never, now: day, earliest: -time.Hour, latest: day},
		"a slow machine is not set":    {machine: -day, setAgo: never, now: -time.Hour, earliest: -time.Hour, latest: -time.Hour},
		"the leader's time is too old": {sent: -day, setAgo: time.Minute, earliest: -time.Hour},
		"a slow machine loses the leader": {
			machine: -day, setAgo: time.Minute, now: -time.Hour, earliest: -time.Hour,
		},
		"a machine that is a little slow loses the leader": {
			machine: -time.Minute, setAgo: time.Minute, now: -time.Minute, earliest: -time.Hour,
		},
		"a fast machine loses the leader": {machine: day, setAgo: time.Minute, now: day, earliest: -time.Hour, latest: day},
		"the leader's time is behind":     {sent: -day, now: -day, earliest: -day},
	} {
		machine := noon.Add(test.machine - test.setAgo)
		c := NewCluster(func() time.Time { return machine }, noon.Add(-time.Hour).UnixMilli)
		if test.setAgo != never {
			c.Set(noon.Add(test.sent - test.setAgo).UnixMilli())
		}
		machine = noon.Add(test.machine)
		c.Set(0) // a status call from another node, or from a leader of 0.11.0
		got := [3]time.Duration{c.Now().Sub(noon), c.Earliest().Sub(noon), c.Latest().Sub(noon)}
		if want := [3]time.Duration{test.now, test.earliest, test.latest}; got != want {
			t.Errorf("%s: Now, Earliest and Latest are off by %v, want %v", name, got, want)
		}
	}
}

func TestAwaitEndsWhenTheClockIsSetOrTheContextIsDone(t *testing.T) {
	c := NewCluster(time.Now, noon.UnixMilli)
	done, cancel := context.WithCancel(t.Context())
	cancel()
	c.Await(done)

	sent := time.Now().Add(-400 * day)
	go c.Set(sent.UnixMilli())
	c.Await(t.Context())
	if now := c.Now(); now.Sub(sent) > day {
		t.Errorf("after the wait it is %s, and the leader sent %s", now, sent)
	}
}

func TestUntilDue(t *testing.T) {
	for last, want := range map[time.Duration]time.Duration{
		-2 * time.Hour: 0, -time.Hour: 0, -time.Minute: 59 * time.Minute,
		2 * time.Millisecond: time.Hour + 2*time.Millisecond, time.Minute: 61 * time.Minute, // a peer's clock differs a little
		61 * time.Second: 0, 90 * day: 0,
	} {
		if got := UntilDue(noon.Add(last), time.Hour, noon); got != want {
			t.Errorf("hourly work that was last done at %s from now is due in %s, want %s", last, got, want)
		}
	}
}

func TestMedian(t *testing.T) {
	for _, test := range []struct {
		offsets []time.Duration
		want    time.Duration
	}{
		{nil, 0}, {[]time.Duration{day}, day}, {[]time.Duration{day, -day, time.Second}, time.Second},
		{[]time.Duration{day, time.Second}, time.Second}, {[]time.Duration{-day, time.Second}, time.Second},
	} {
		var readings []time.Time
		for _, offset := range test.offsets {
			readings = append(readings, noon.Add(offset))
		}
		if got := Median(readings, noon).Sub(noon); got != test.want {
			t.Errorf("the median of %v is %s, want %s", test.offsets, got, test.want)
		}
	}
}

// I38. The time by which credentials expire survives a restart, until the leader corrects it.
func TestResumedTimeCountsUntilTheLeaderSendsItsOwn(t *testing.T) {
	machine := noon.Add(-day)
	c := NewCluster(func() time.Time { return machine }, func() int64 { return 0 })
	c.Resume(noon.UnixMilli())
	machine = machine.Add(time.Hour)
	if got := c.Latest(); !got.Equal(noon.Add(time.Hour)) {
		t.Errorf("an hour after a restart at noon, it is %v", got)
	}
	c.Set(noon.Add(-time.Hour).UnixMilli())
	if got := c.Latest(); !got.Equal(noon.Add(-time.Hour)) {
		t.Errorf("the leader says that it is eleven, but it is %v", got)
	}
}
