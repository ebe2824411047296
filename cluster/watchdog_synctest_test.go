package cluster

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// hungLog is a disk that can hang.
type hungLog struct {
	raft.LogStore
	mu   sync.Mutex
	hung chan struct{}
}

func (h *hungLog) hang() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hung = make(chan struct{})
}

func (h *hungLog) release() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.hung != nil {
		close(h.hung)
		h.hung = nil
	}
}

func (h *hungLog) StoreLogs(logs []*raft.Log) error {
	h.mu.Lock()
	hung := h.hung
	h.mu.Unlock()
	if hung != nil {
		<-hung
	}
	return h.LogStore.StoreLogs(logs)
}

func (h *hungLog) StoreLog(log *raft.Log) error { return h.StoreLogs([]*raft.Log{log}) }

func TestHungDiskEndsTheLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, disk := l.hanging(3)
		defer disk.release()
		id := leader.cfg.NodeID
		survivor := l.followers()[0]
		start := time.Now()
		if _, err := leader.propose(time.Second, poll("into the void")); !errors.Is(err, ErrUnknownOutcome) {
			l.t.Errorf("a write to a hung disk: %v", err)
		}
		select {
		case stored := <-l.exits:
			if stored != id {
				l.t.Errorf("%s exits, %s hangs", stored, id)
			}
		case <-time.After(10 * time.Second):
			l.t.Fatal("the leader hangs for ever")
		}
		t.Logf("gave up after %s", time.Since(start))
		l.net.Down(leader.ip)
		if _, err := survivor.propose(3*time.Second, poll("elsewhere")); err != nil {
			l.t.Errorf("I14: %v", err)
		}
	})
}

// hanging starts a cluster, and returns its leader, whose disk hangs from now on.
func (l *lab) hanging(voters int) (*machine, *hungLog) {
	l.t.Helper()
	disks := map[*machine]*hungLog{}
	var ms []*machine
	for _, id := range []string{"a", "b", "c"}[:voters] {
		m := l.machine(id, func(c *Config) { c.BootstrapExpect = voters })
		if voters == 1 {
			m.cfg.Join = nil
		}
		m.wrapLog = func(log raft.LogStore) raft.LogStore {
			disks[m] = &hungLog{LogStore: log}
			return disks[m]
		}
		ms = append(ms, m.start())
	}
	l.settle(ms...)
	time.Sleep(2 * time.Second) // until no call is in progress that raft would forget when it ends
	leader := l.awaitLeader()
	disks[leader].hang()
	return leader, disks[leader]
}

// A hungLog blocks before the write is timed, so the node does not know why it is stalled.
func TestStalledLeaderExitsOnlyWithAnotherVoter(t *testing.T) {
	for name, voters := range map[string]int{"alone": 1, "two voters": 2} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				m, disk := l.hanging(voters)
				defer disk.release()
				_, err := m.propose(5*time.Second, poll("stalled"))
				if exited := len(l.exits) > 0; err == nil || exited != (voters > 1) {
					l.t.Errorf("I14: exited %t after %v", exited, err)
				}
			})
		})
	}
}

func TestIdleLeaderWithHungDiskIsNoticed(t *testing.T) {
	bubble(t, func(l *lab) {
		_, disk := l.hanging(3)
		defer disk.release()
		select {
		case <-l.exits:
		case <-time.After(idleProbe + 5*time.Second):
			l.t.Fatal("nobody looks")
		}
	})
}

func TestWatchdogLeavesTheHealthyAlone(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		for _, m := range l.followers() {
			l.net.Isolate(m.ip, "10.0.0.1", "10.0.0.2", "10.0.0.3")
		}
		time.Sleep(15 * time.Second)
		l.net.Heal()
		time.Sleep(15 * time.Second)
		if len(l.exits) > 0 {
			l.t.Errorf("%s gave up: losing the quorum is no reason", <-l.exits)
		}
		leader.mustPropose("afterwards")
	})
}

// An idle cluster writes little: a barrier now and then, and nothing about addresses that have not changed.
func TestIdleClusterWritesLittle(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		time.Sleep(30 * time.Second) // until everybody is registered and votes
		before := leader.node.Stats().LastLogIndex
		time.Sleep(time.Minute)
		if entries := leader.node.Stats().LastLogIndex - before; entries > 1 {
			l.t.Errorf("%d entries in a minute", entries)
		}
	})
}

// As long as a peer is catching up, the leader is not ended, although nothing is committed.
func TestWatchdogWaitsForAPeerThatCatchesUp(t *testing.T) {
	bubble(t, func(l *lab) {
		m, disk := l.hanging(3)
		defer disk.release()
		m.node.proposals.wakeWatchdog()
		often := defaultTimeouts.Base() / ticksPerElection / 2
		for range 15 * time.Second / often {
			m.node.group.Contacts().Advance()
			time.Sleep(often)
		}
		if len(l.exits) > 0 {
			l.t.Error("it is ended while the peer catches up")
		}
		select {
		case <-l.exits:
		case <-time.After(15 * time.Second):
			l.t.Error("nobody looks afterwards")
		}
	})
}

// Under steady writes, a barrier waits for two writes of the followers, who show progress only once per heartbeat (I14).
func TestWatchdogSparesALeaderWhoseFollowersAreSlow(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.onFrailDisks(3)
		leader := l.awaitLeader()
		term := leader.node.Status().Term
		setFsync(950*time.Millisecond, l.followers()...)
		var clients sync.WaitGroup
		for i := range 200 {
			clients.Go(func() { l.commitsWithin(20*time.Second, leader, fmt.Sprint(i)) })
			time.Sleep(700 * time.Millisecond)
		}
		wait.Done(l.t, clients.Wait)
		setFsync(0, ms...)
		l.wantNoExit(ms)
		if now := leader.node.Status().Term; now != term {
			l.t.Errorf("the term changed from %d to %d", term, now)
		}
	})
}

// idleRequestSizes returns the sizes of the two Raft requests that an idle leader sends. The second repeats its commit index.
func (l *lab) idleRequestSizes(wall *firewall, leader *machine) (heartbeat, commitUpdate int) {
	l.t.Helper()
	for i := range 130 { // until an index takes more bytes than the zeros in a heartbeat
		leader.mustPropose(fmt.Sprint(i))
	}
	time.Sleep(time.Second)
	var mu sync.Mutex
	var sizes []int
	wall.dropRaftRequests(leader, func(size int) bool {
		mu.Lock()
		defer mu.Unlock()
		if !slices.Contains(sizes, size) {
			sizes = append(sizes, size)
		}
		return false
	})
	time.Sleep(10 * time.Second) // many heartbeats are skipped
	mu.Lock()
	defer mu.Unlock()
	if len(sizes) != 2 {
		l.t.Fatalf("an idle leader sends requests of these sizes: %v", sizes)
	}
	return slices.Min(sizes), slices.Max(sizes)
}

func (f *firewall) dropRaftRequests(sender *machine, drops func(size int) bool) {
	f.rule.Store(new(dropRule(func(from, _, port string, size int) bool {
		return from == sender.ip && port == "7701" && drops(size)
	})))
}

// Raft sends no entries while it awaits the response to an earlier request, although its heartbeats go on (I34).
func TestWatchdogSparesALeaderWhoseEntriesWaitBehindALostRequest(t *testing.T) {
	bubble(t, func(l *lab) {
		wall := l.threeBehindFirewall()
		leader := l.awaitLeader()
		_, commitUpdate := l.idleRequestSizes(wall, leader)
		wall.dropRaftRequests(leader, func(size int) bool { return size == commitUpdate })
		time.Sleep(2 * commitTimeout)
		wall.rule.Store(nil)
		if _, err := leader.propose(10*time.Second, poll("delayed")); err != nil || len(l.exits) > 0 {
			l.t.Errorf("%d nodes exited, and the write returned %v", len(l.exits), err)
		}
	})
}

// The disk returns, and then raft refuses writes until the lost request to the successor times out (I34).
func TestWatchdogSparesALeaderThatRecoversDuringAFailedHandover(t *testing.T) {
	bubble(t, func(l *lab) {
		disks := map[*machine]*hungLog{}
		wall := l.threeBehindFirewall(func(m *machine) {
			disk := &hungLog{}
			disks[m] = disk
			m.wrapLog = func(log raft.LogStore) raft.LogStore {
				disk.LogStore = log
				return disk
			}
		})
		leader := l.awaitLeader()
		heartbeat, _ := l.idleRequestSizes(wall, leader)
		// The request that starts the successor's election has only a header.
		wall.dropRaftRequests(leader, func(size int) bool { return size > 0 && size < heartbeat })
		disks[leader].hang()
		leader.node.proposals.wakeWatchdog()
		time.Sleep(leader.node.group.StallLimit() + defaultTimeouts.Base())
		disks[leader].release()
		time.Sleep(3 * time.Second)
		wall.rule.Store(nil)
		if _, err := leader.propose(10*time.Second, poll("afterwards")); err != nil || len(l.exits) > 0 {
			l.t.Errorf("%d nodes exited, and the write returned %v", len(l.exits), err)
		}
	})
}
