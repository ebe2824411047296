package clock

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"
)

const (
	// holdover is how long the leader's time stays valid.
	holdover = time.Minute
	// transitError is how late the leader's time can arrive. A machine's clock that is this close to it is more exact.
	transitError = time.Second
	// awaitPoll is how often Await checks.
	awaitPoll = 20 * time.Millisecond
)

// Cluster is a node's cluster clock: the time on which a majority of the voters agree, as the leader last sent it. It can
// jump forwards or backwards, so do not measure durations with it. It is safe for concurrent use.
type Cluster struct {
	machine    func() time.Time
	replicated func() int64
	last       atomic.Pointer[setting]
	// resumed is the LowerBound of the previous process. It counts until the leader sends its time.
	resumed atomic.Pointer[setting]
}

// setting is the leader's time, with the reading of the machine's clock at which it arrived.
type setting struct{ time, arrived time.Time }

// NewCluster returns a clock that is not set. machine is time.Now outside tests. replicated returns the time of the
// replicated state, in Unix milliseconds.
func NewCluster(machine func() time.Time, replicated func() int64) *Cluster {
	return &Cluster{machine: machine, replicated: replicated}
}

// Set takes the leader's time, in Unix milliseconds. It ignores 0, which means that the leader does not know the time.
func (c *Cluster) Set(unixMilli int64) {
	if unixMilli == 0 {
		return
	}
	s := setting{time: time.UnixMilli(unixMilli), arrived: c.machine()}
	if s.time.Sub(s.arrived).Abs() <= transitError { // so the delays of calls do not make a right clock jitter
		s.time = s.arrived.Round(0)
	}
	c.last.Store(&s)
}

// agreed returns the leader's time, unless none has arrived within holdover.
func (c *Cluster) agreed() (time.Time, bool) {
	s := c.last.Load()
	if s == nil {
		return time.Time{}, false
	}
	age := c.machine().Sub(s.arrived)
	return s.time.Add(age), age < holdover
}

// Now returns the cluster's time. Without the leader's, it is the later of the replicated time and the machine's.
func (c *Cluster) Now() time.Time {
	if now, ok := c.agreed(); ok {
		return now
	}
	return later(time.UnixMilli(c.replicated()), c.machine().Round(0))
}

// Earliest is like Now, but never relies on the machine's clock. Use it where a time that is too late would fail a
// deployment or a request: a node can get work before it gets the time.
func (c *Cluster) Earliest() time.Time {
	if now, ok := c.agreed(); ok {
		return now
	}
	return time.UnixMilli(c.replicated())
}

// Latest returns the latest of Now, the machine's time and LowerBound. Credentials expire by it, because Now is behind for a
// minute after all machines were suspended.
func (c *Cluster) Latest() time.Time {
	return later(later(c.Now(), c.machine().Round(0)), time.UnixMilli(c.LowerBound()))
}

// LowerBound returns the leader's last time plus the time since then, in Unix milliseconds, or 0 if there was none. A slow
// clock of the machine does not lower it.
func (c *Cluster) LowerBound() int64 {
	s := cmp.Or(c.last.Load(), c.resumed.Load())
	if s == nil {
		return 0
	}
	return s.time.Add(c.machine().Sub(s.arrived)).UnixMilli()
}

// Resume continues from the LowerBound of an earlier process.
func (c *Cluster) Resume(unixMilli int64) {
	if unixMilli != 0 {
		c.resumed.Store(&setting{time: time.UnixMilli(unixMilli), arrived: c.machine()})
	}
}

// Await waits until the clock has the leader's time, or until ctx is done.
func (c *Cluster) Await(ctx context.Context) {
	for {
		if _, ok := c.agreed(); ok || !Sleep(ctx, awaitPoll) {
			return
		}
	}
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
