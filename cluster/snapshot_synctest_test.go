package cluster

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// A deposed leader has uncommitted entries, and catches up from a snapshot. Wherever the snapshot ends, the node must
// accept the entries after it (I14). When it leads again, it must not replicate its uncommitted entries (I3, I11).
func TestSnapshotReplacesUncommittedEntries(t *testing.T) {
	for name, offset := range map[string]int{
		"the snapshot ends before the log": -5,
		"the snapshot ends with the log":   0,
		"the snapshot ends after the log":  5,
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.three()
				lagging := l.machine("replica", asReplica).start()
				l.settle(lagging)
				time.Sleep(time.Second)
				lagging.kill()

				old := l.awaitLeader()
				others := l.followers()
				common := old.lastIndex()
				l.net.Isolate(old.ip, others[0].ip, others[1].ip)
				old.appendUncommitted(20)
				// Change the leader again, or its pending AppendEntries request would repair the log without a snapshot.
				l.transferAndDrain("")
				leader := l.awaitLeader()
				leader.compactAt(uint64(int(old.lastIndex()) + offset))

				l.net.Heal()
				l.awaitSameState(leader, old)
				if err := old.node.disk.Log.GetLog(common+1, new(raft.Log)); err == nil {
					l.t.Error("an uncommitted entry is still in the log")
				}
				l.transferAndDrain(old.cfg.NodeID)
				l.awaitSameState(old, lagging.start())
			})
		})
	}
}

// An older build, or a crash just after a snapshot was installed, can leave stale entries on the disk.
func TestRestartDiscardsStaleEntries(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		m := l.awaitLeader()
		index := m.lastIndex() + 5
		m.compactAt(index)
		if err := m.node.disk.Log.StoreLog(&raft.Log{Index: index, Term: 1, Type: raft.LogNoop}); err != nil {
			l.t.Fatal(err)
		}
		m.kill()
		l.settle(m.start())
		if err := m.node.disk.Log.GetLog(index, new(raft.Log)); err == nil {
			l.t.Error("the stale entry is still in the log")
		}
	})
}

// A follower computes a snapshot's checksum on receipt, so an unreadable snapshot can still replace its log. The node must
// not start from an older snapshot then, because it has acknowledged later entries (I3).
func TestUnreadableSnapshotWithoutALogPreventsTheStart(t *testing.T) {
	for name, test := range map[string]struct {
		content string
		want    error
	}{
		"damaged":      {"", ErrDamagedSnapshot},
		"newer format": {"HONUASNP\x00\x00\xff\xff", fsm.ErrSnapshotFormat},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.three()
				m := l.awaitLeader()
				m.compactAt(m.lastIndex() + 5)
				m.mustPropose("acknowledged")
				group := m.node.group
				configuration := group.Raft().GetConfiguration().Configuration()
				sink, err := m.node.disk.Snapshots.Create(raft.SnapshotVersionMax, m.lastIndex()+100, m.node.Status().Term, configuration, 1, group.Transport())
				if err != nil {
					l.t.Fatal(err)
				}
				if _, err := sink.Write([]byte(test.content)); err != nil {
					l.t.Fatal(err)
				}
				if err := sink.Close(); err != nil {
					l.t.Fatal(err)
				}
				m.kill()
				m.start()
				l.eventually(30*time.Second, "the node exits", func() bool { return m.ended() != nil })
				if err := m.ended(); !errors.Is(err, test.want) {
					l.t.Errorf("the node exits with: %v", err)
				}
			})
		})
	}
}

// Operators compare these positions to choose the node to recover from.
func TestRecoveryPlanCountsTheSnapshot(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		m := l.awaitLeader()
		index := m.lastIndex() + 5
		term := m.node.Status().Term
		m.compactAt(index)
		m.kill()
		plan, err := PlanRecovery(m.cfg.NodeID, m.cfg.DataDirectory, l.logger())
		if err != nil || plan.LastIndex < index || plan.LastTerm != term {
			l.t.Errorf("got %+v, want index %d in term %d: %v", plan, index, term, err)
		}
	})
}

// transferAndDrain transfers the leadership, and waits until the previous leader has given up its pending requests.
func (l *lab) transferAndDrain(successor string) {
	l.t.Helper()
	if err := l.awaitLeader().node.Transfer(l.t.Context(), nil, successor); err != nil {
		l.t.Fatal(err)
	}
	time.Sleep(15 * time.Second)
}

func (m *machine) lastIndex() uint64 { return m.node.group.Raft().LastIndex() }

// appendUncommitted appends entries to the log of an isolated leader, and returns after it has stepped down.
func (m *machine) appendUncommitted(count uint64) {
	m.lab.t.Helper()
	want := m.lastIndex() + count
	var proposals sync.WaitGroup
	for i := range count {
		proposals.Go(func() { _, _ = m.propose(3*time.Second, poll(fmt.Sprint("uncommitted ", i))) })
	}
	wait.Done(m.lab.t, proposals.Wait)
	m.lab.eventually(10*time.Second, "the leader steps down", func() bool { return m.node.leading.Load() == nil })
	if got := m.lastIndex(); got < want {
		m.lab.t.Fatalf("the log ends at %d, want at least %d", got, want)
	}
}

// compactAt commits entries up to an index, and replaces the whole log with a snapshot, as erasing a file does.
func (m *machine) compactAt(index uint64) {
	m.lab.t.Helper()
	for m.lastIndex() < index {
		m.mustPropose(fmt.Sprint("committed ", m.lastIndex()))
	}
	if err := m.node.compactor.Snapshot(m.lab.t.Context(), 0); err != nil {
		m.lab.t.Fatal(err)
	}
}

// awaitSameState commits an entry, and fails unless the follower reaches the leader's state.
func (l *lab) awaitSameState(leader, follower *machine) {
	l.t.Helper()
	leader.mustPropose("for " + follower.cfg.NodeID)
	l.eventually(30*time.Second, follower.cfg.NodeID+" has the leader's state", func() bool {
		want := leader.node.Store().State()
		got := follower.node.Store().State()
		if got.Index() == want.Index() && got.Hash() != want.Hash() {
			l.t.Fatalf("%s has diverged at index %d", follower.cfg.NodeID, got.Index())
		}
		return got.Index() == want.Index()
	})
}
