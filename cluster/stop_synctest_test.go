package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestGracefulStopHandsOver(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		via := l.followers()[0]
		gap := time.Duration(0)
		done := make(chan struct{})
		go func() {
			defer close(done)
			for i := range 100 {
				start := time.Now()
				via.mustPropose(fmt.Sprintf("write-%d", i))
				gap = max(gap, time.Since(start))
				time.Sleep(10 * time.Millisecond)
			}
		}()
		time.Sleep(200 * time.Millisecond)
		start := time.Now()
		if err := leader.stop(); err != nil {
			l.t.Error(err)
		}
		if took := time.Since(start); took > 10*time.Second {
			l.t.Errorf("stopping took %s", took)
		}
		wait.Receive(l.t, done)
		// The leadership must be transferred, because an election would take twice the heartbeat timeout.
		if gap > 300*time.Millisecond {
			l.t.Errorf("writers waited for %s", gap)
		}
	})
}

// A node that is stopping refuses writes at once, so that callers can go to another node. Otherwise they would wait
// there for the next leader until the process ends.
func TestStoppingNodeSendsCallersAway(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		var refused error
		longest := time.Duration(0)
		done := make(chan struct{})
		go func() {
			defer close(done)
			for i := 0; refused == nil; i++ {
				start := time.Now()
				_, refused = leader.propose(20*time.Second, poll(fmt.Sprintf("write-%d", i)))
				longest = max(longest, time.Since(start))
				time.Sleep(time.Millisecond)
			}
		}()
		time.Sleep(200 * time.Millisecond)
		if err := leader.stop(); err != nil {
			l.t.Error(err)
		}
		wait.Receive(l.t, done)
		if !errors.Is(refused, errStopping) || longest > 100*time.Millisecond {
			l.t.Errorf("after up to %s: %v", longest, refused)
		}
	})
}

func TestStopInEverySituationIsBounded(t *testing.T) {
	for _, test := range []struct {
		name    string
		prepare func(l *lab) *machine
	}{
		{"a leader without followers", func(l *lab) *machine {
			l.three()
			leader := l.awaitLeader()
			for _, m := range l.followers() {
				m.kill()
			}
			return leader
		}},
		{"a leader that is cut off", func(l *lab) *machine {
			l.three()
			leader := l.awaitLeader()
			l.net.Isolate(leader.ip, "10.0.0.1", "10.0.0.2", "10.0.0.3")
			return leader
		}},
		{"not in a cluster yet", func(l *lab) *machine { return l.machine("a").start() }},
		{"just started", func(l *lab) *machine {
			ms := l.three()
			ms[0].kill()
			return ms[0].start()
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				m := test.prepare(l)
				start := time.Now()
				if err := m.stop(); err != nil {
					l.t.Error(err)
				}
				if took := time.Since(start); took > 10*time.Second {
					l.t.Errorf("it took %s", took)
				}
			})
		})
	}
}

func TestRollingRestartLosesNothing(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for round := range 2 {
			for _, m := range ms {
				if err := m.stop(); err != nil {
					l.t.Error(err)
				}
				l.followers()[0].mustPropose(fmt.Sprintf("%d without %s", round, m.cfg.NodeID))
				m.start()
				l.settle(m)
			}
		}
		state, err := ms[0].linear(time.Second)
		if err != nil {
			l.t.Fatal(err)
		}
		if _, _, requests := state.Counts(); requests != 6 {
			l.t.Errorf("I3: %d of 6 writes are there", requests)
		}
	})
}

// A node whose disk hangs ends all the same, and leaves the files alone that raft may still write.
func TestStopWithAHungDisk(t *testing.T) {
	bubble(t, func(l *lab) {
		m, disk := l.hanging(1)
		if _, err := m.propose(100*time.Millisecond, poll("r")); !errors.Is(err, ErrUnknownOutcome) {
			l.t.Errorf("a write to a hung disk: %v", err)
		}
		err := m.stop()
		disk.release()
		if !errors.Is(err, ErrStalled) || !strings.Contains(err.Error(), "raft does not end") {
			l.t.Errorf("it ends with %v", err)
		}
		time.Sleep(time.Second)
		if err := m.node.disk.Close(); err != nil {
			l.t.Error(err)
		}
	})
}

func TestStopWaitsForASlowTask(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, release := l.threeWithStubbornLeader()
		time.AfterFunc(loopExitTimeout+time.Second, func() { close(release) })
		if err := leader.stop(); err != nil {
			l.t.Error(err)
		}
	})
}

func TestStopNamesATaskThatDoesNotEnd(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, release := l.threeWithStubbornLeader()
		defer close(release)
		if err := leader.stop(); err == nil || !strings.HasSuffix(err.Error(), "does not end: leader's task") {
			l.t.Errorf("the node stopped with %v", err)
		}
	})
}
