package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// dials is a cluster of three voters whose clocks can be set. a leads.
type dials struct {
	t       *testing.T
	decider *Decider
	state   *fsm.State
	uptime  time.Duration
	// ahead is by how much a voter's clock is ahead of the right time.
	ahead map[string]time.Duration
}

func newDials(t *testing.T) *dials {
	return &dials{t: t, decider: NewDecider(), state: newRig(t).store.State(), ahead: map[string]time.Duration{}}
}

func (d *dials) right() int64 { return start + d.uptime.Milliseconds() }

func (d *dials) clock(id string) int64 { return d.right() + d.ahead[id].Milliseconds() }

// look reports the given voters' clocks to the leader, and reconciles.
func (d *dials) look(heard ...string) Actions {
	for _, id := range heard {
		d.decider.Heard(id, &pb.GetNodeStatusResponse{NodeId: id, NowMs: d.clock(id)}, d.clock("a"))
	}
	return d.decider.Look(Observation{
		State: d.state, Format: fsm.FormatVersion, Now: d.clock("a"), Uptime: d.uptime,
		Voters: []string{"a", "b", "c"}, Members: []string{"a", "b", "c"}, Silence: func(string) time.Duration { return 0 },
	})
}

// shows fails the test unless the leader knows the right time, or some other one.
func (d *dials) shows(got Actions, want int64) {
	d.t.Helper()
	if off := got.Time - want; off < -100 || off > 100 {
		d.t.Errorf("after %s the time is %d, want %d", d.uptime, got.Time, want)
	}
}

// The leader goes by the clocks of a majority, whichever clock is wrong, and from the first moment on (I5, I14).
func TestTimeIsThatOfAMajority(t *testing.T) {
	for _, wrong := range []string{"a", "b", "c"} {
		for _, ahead := range []time.Duration{30 * 24 * time.Hour, -30 * 24 * time.Hour, 6 * time.Second} {
			d := newDials(t)
			d.ahead[wrong] = ahead
			d.shows(d.look("a"), 0)
			d.look("b")
			got := d.look("a", "b", "c")
			d.shows(got, d.right())
			if wrong == "a" != (got.Skew.Abs() > maxSkew) {
				t.Errorf("%s is wrong by %s, and the leader's clock by %s", wrong, ahead, got.Skew)
			}
		}
	}
}

// A leader whose clock jumps keeps the time, also before it hears the others again.
func TestTimeSurvivesAJump(t *testing.T) {
	d := newDials(t)
	d.shows(d.look("a", "b", "c"), d.right())
	for _, ahead := range []time.Duration{30 * 24 * time.Hour, 0, -30 * 24 * time.Hour, 0} {
		d.ahead["a"] = ahead
		d.uptime += time.Second
		got := d.look()
		d.shows(got, d.right())
		if got.ClockLost != (ahead != 0) {
			t.Errorf("ahead by %s, reported: %t", ahead, got.ClockLost)
		}
		d.shows(d.look("a", "b", "c"), d.right())
	}
}

// If the clocks of a majority jump, the leader takes no decision that depends on the time. It follows them after a minute,
// and not at all if they are right again before.
func TestClocksThatJumpTogether(t *testing.T) {
	d := newDials(t)
	d.look("a", "b", "c")
	jump := func(ahead time.Duration) {
		for _, id := range []string{"a", "b", "c"} {
			d.ahead[id] = ahead
		}
	}
	jump(30 * 24 * time.Hour)
	for range 2 {
		d.uptime += 20 * time.Second
		d.shows(d.look("a", "b", "c"), 0)
	}
	jump(0)
	d.uptime += time.Second
	d.shows(d.look("a", "b", "c"), d.right())
	jump(time.Hour)
	if got := d.look("a", "b", "c"); got.Time != 0 || got.Wake > jumpPause {
		t.Errorf("right after the jump the time is %d, and the next look in %s", got.Time, got.Wake)
	}
	d.uptime += jumpPause
	d.shows(d.look("a", "b", "c"), d.right()+time.Hour.Milliseconds())
}

// Clocks that do not agree show no time.
func TestClocksThatDisagree(t *testing.T) {
	d := newDials(t)
	d.ahead["b"] = time.Hour
	d.ahead["c"] = -time.Hour
	d.shows(d.look("a", "b", "c"), 0)
	d.ahead["c"] = 0
	d.shows(d.look("c"), d.right())
}

// The replicated clock is set back once the voters have agreed for a minute, and only if it is
// wrong by more than a minute.
func TestDecideSetsTheClockBack(t *testing.T) {
	r := newRig(t)
	r.in.Now += 30 * 24 * 3_600_000
	r.apply(observe(&pb.ObserveNode{NodeId: "a", Incarnation: "a1", Available: true, Format: fsm.FormatVersion}))
	r.in.Now = start
	corrects := func() bool {
		for _, p := range r.decide().Proposals {
			if p.Key == "time" {
				r.apply(p.Payload)
				return true
			}
		}
		return false
	}
	r.in.steadyAt = start + 1
	if corrects() {
		t.Error("the voters have not agreed for a minute")
	}
	r.in.steadyAt = start
	r.in.ClockTrusted = false
	if corrects() {
		t.Error("the voters do not agree")
	}
	r.in.ClockTrusted = true
	if !corrects() || r.store.State().Now() != start {
		t.Errorf("the replicated clock shows %d, want %d", r.store.State().Now(), start)
	}
	r.in.Now -= fsm.ClockTolerance
	if corrects() {
		t.Error("an error of a minute passes by itself")
	}
}

func TestClockBeforeAMajorityAgrees(t *testing.T) {
	if skew, lost := (&clocks{}).compare(start); skew != 0 || lost {
		t.Errorf("the clock is wrong by %s, and nothing is known of the others", skew)
	}
}

func TestJumpOfAllClocksHasToLastWithoutABreak(t *testing.T) {
	const hour = 3_600_000
	c := clocks{voters: map[string]int64{}}
	for i, step := range []struct {
		uptime      time.Duration
		clock       int64 // 0: no voter was heard
		wait, since time.Duration
	}{
		{time.Second, start, 0, time.Second}, {2 * time.Second, start + hour, jumpPause, time.Second}, {3 * time.Second, start + 2*hour, jumpPause, time.Second},
		{4 * time.Second, 0, 0, time.Second}, {5 * time.Second, start + 2*hour, jumpPause, time.Second}, {5*time.Second + jumpPause, start + 2*hour, 0, 5 * time.Second},
	} {
		clear(c.voters)
		if step.clock != 0 {
			c.voters["a"] = step.clock
		}
		if wait := c.evaluate([]string{"a"}, step.uptime); wait != step.wait || c.since != step.since {
			t.Errorf("step %d: it waits %s, and is steady since %s", i, wait, c.since)
		}
	}
	for i, own := range []int64{start + 2*hour, start, start} {
		if _, lost := c.compare(own); lost != (i == 1) {
			t.Errorf("comparison %d: %t", i, lost)
		}
	}
}

// Voters that have all booted in 1970 agree with each other, but their time is neither used nor sent.
func TestClocksBefore2026DoNotSetTheTimeBack(t *testing.T) {
	newYear := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for shown, wantCorrection := range map[time.Time]bool{time.Unix(600, 0): false, newYear.Add(-time.Hour): false, newYear: true} {
		r := newRig(t)
		r.in.Now = newYear.AddDate(0, 3, 0).UnixMilli()
		r.says("a", fsm.FormatVersion) // moves the replicated clock
		d := newDials(t)
		d.state = r.store.State()
		for _, id := range r.in.Voters {
			d.ahead[id] = shown.Sub(time.UnixMilli(start))
		}
		d.look("a", "b", "c")
		d.uptime += 2 * jumpPause
		got := d.look("a", "b", "c")
		corrects := slices.ContainsFunc(got.Begin, func(a Action) bool { return a.Proposal.GetCorrectTime() != nil })
		if corrects != wantCorrection || (got.Time != 0) != wantCorrection {
			t.Errorf("the clocks show %s: corrects %t, and sends the time %d", shown, corrects, got.Time)
		}
	}
}

// A member reports its start by its own clock, which must neither hasten nor delay the end of an upgrade.
func TestReadingsOfWrongClocksAreConverted(t *testing.T) {
	d := newDials(t)
	d.ahead["b"] = 365 * 24 * time.Hour
	d.look("a", "b", "c")
	for _, id := range []string{"a", "b"} {
		if got := d.decider.peers[id].clusterTime(d.clock(id) - 1000); got != d.right()-1000 {
			t.Errorf("a second ago by the clock of %s is %d, want %d", id, got, d.right()-1000)
		}
	}
}
