package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// behindSnapshot returns a leader, and a stopped voter that needs its snapshot.
func (l *lab) behindSnapshot() (leader, lagging *machine) {
	l.t.Helper()
	l.three()
	lagging = l.followers()[0]
	lagging.kill()
	lagging.snapshots = &snapshotFaults{}
	l.transferAndDrain("") // or the leader's pending request would bring the entries
	leader = l.awaitLeader()
	leader.compactAt(leader.lastIndex() + 10)
	return leader, lagging
}

// delayFirst delays the first write of a kind, and returns whether there has been one.
func (l *lab) delayFirst(wanted string, delay time.Duration) (happened func() bool) {
	var delayed atomic.Bool
	l.net.SetDelay(func(w memnet.Write) time.Duration {
		if kind, _ := classifyWrite(w); kind == wanted && !delayed.Swap(true) {
			return delay
		}
		return 0
	})
	return delayed.Load
}

// I36: a snapshot arrives after its retry has succeeded, and after the members have changed.
func TestLateSnapshotChangesNeitherStateNorMembers(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, lagging := l.behindSnapshot()
		const delay = time.Minute
		sent := l.delayFirst(snapshotRequest, delay)
		l.settle(lagging.start())
		l.settle(l.machine("replica", asReplica).start())
		l.awaitSameState(leader, lagging)
		index := lagging.node.Store().State().Index()
		time.Sleep(delay)
		if installed := lagging.snapshots.installed.Load(); !sent() || installed != 1 {
			l.t.Errorf("%d snapshots were installed; one was late: %t", installed, sent())
		}
		if got := lagging.node.Store().State().Index(); got < index {
			l.t.Errorf("the state went back from index %d to %d", index, got)
		}
		got := lagging.node.group.Servers()
		if want := leader.node.group.Servers(); !slices.Equal(got, want) {
			l.t.Errorf("the members are %v, want %v", got, want)
		}
	})
}

// I14: the receiver of a snapshot still votes, and gives up the connection of a sender that has vanished.
func TestLeaderVanishesDuringASnapshot(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, lagging := l.behindSnapshot()
		inTransit := l.delayFirst(snapshotContent, time.Minute)
		lagging.start()
		l.eventually(time.Minute, "the transfer begins", inTransit)
		time.Sleep(10 * time.Millisecond)
		l.net.Vanish(leader.ip)
		_ = leader.stop()
		l.awaitSameState(l.awaitLeader(), lagging)
		open := lagging.node.group.Transport().OpenConns()
		l.eventually(time.Minute, "the stalled connection is closed", func() bool { return lagging.node.group.Transport().OpenConns() < open })
	})
}

// The leader gives up after five seconds, and sends the snapshot again. The follower must not install it again.
func TestSlowDiskInstallsASnapshotOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, lagging := l.behindSnapshot()
		lagging.snapshots.installDelay.Store(int64(7 * time.Second))
		l.awaitSameState(leader, lagging.start())
		if installed := lagging.snapshots.installed.Load(); installed != 1 {
			l.t.Errorf("%d snapshots were installed", installed)
		}
	})
}

func TestLeaderReplacesItsDeletedSnapshot(t *testing.T) {
	for name, pattern := range map[string]string{"the folder": "", "the content": "*/state.bin", "the description": "*/meta.json"} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				leader, lagging := l.behindSnapshot()
				found, err := filepath.Glob(filepath.Join(leader.cfg.DataDirectory, storage.SnapshotFolder, pattern))
				if err != nil || len(found) != 1 {
					l.t.Fatal(found, err)
				}
				if err := os.RemoveAll(found[0]); err != nil {
					l.t.Fatal(err)
				}
				l.awaitSameState(leader, lagging.start())
				leader.kill()
				l.settle(leader.start())
			})
		})
	}
}

// A stored snapshot has replaced the log. If the state does not follow, Raft would panic at the next entry.
func TestNodeHaltsIfTheLeadersSnapshotCannotBeRestored(t *testing.T) {
	bubble(t, func(l *lab) {
		leader, lagging := l.behindSnapshot()
		time.Sleep(time.Second)
		index, term := leader.node.disk.SnapshotEnd()
		group := leader.node.group
		sink, err := leader.node.disk.Snapshots.Create(raft.SnapshotVersionMax, index, term, raft.Configuration{Servers: group.Servers()}, 1, group.Transport())
		if err == nil {
			err = errors.Join(second(sink.Write([]byte("no state"))), sink.Close())
		}
		if err != nil {
			l.t.Fatal(err)
		}
		lagging.start()
		l.eventually(time.Minute, "the node exits", func() bool { return lagging.ended() != nil })
		if err := lagging.ended(); !errors.Is(err, ErrHalted) {
			l.t.Errorf("the node exits with: %v", err)
		}
	})
}

// A new node responds to heartbeats while it waits for its snapshot, and its empty log is within 512 entries of a short one.
func TestLearnerIsNotPromotedBeforeItHasTheLog(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		leader.compactAt(leader.lastIndex() + 10)
		l.net.SetDelay(func(w memnet.Write) time.Duration {
			if kind, _ := classifyWrite(w); kind == snapshotContent {
				return time.Hour
			}
			return 0
		})
		l.machine("d", joiner).start()
		time.Sleep(30 * time.Second)
		if got := leader.suffrage("d"); got != "nonvoter" {
			l.t.Errorf("without any entry, the node is %q", got)
		}
		l.net.SetDelay(nil)
		l.eventually(time.Minute, "the node is promoted", func() bool { return leader.suffrage("d") == "voter" })
	})
}

// I14: the only candidate with the newest log was promoted while another voter was down.
func TestVoterElectsANodeWhosePromotionItMissed(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		away := l.followers()[0]
		other := l.followers()[1]
		away.kill()
		added := l.machine("d", joiner).start()
		l.eventually(time.Minute, "the new node votes", func() bool { return added.suffrage("d") == "voter" })
		synctest.Wait() // without the promotion, the other two would be a majority of three
		l.net.Isolate(other.ip, leader.ip)
		go func() { _, _ = leader.propose(time.Second, poll("only for the new node")) }()
		l.eventually(time.Second, "the new node has the longest log", func() bool { return added.lastIndex() > other.lastIndex() })
		leader.kill()
		away.start()
		l.eventually(30*time.Second, "three of four voters elect a leader", func() bool { return l.leader() == added })
	})
}

// I36: the running check reports a peer with other members. It skips a peer that names none, as one does that has not applied its log.
func TestOtherMembersAreReported(t *testing.T) {
	for members, wantWarning := range map[string]bool{"[{Voter c 10.0.0.3:7701}]": true, "": false} {
		t.Run(members, func(t *testing.T) {
			bubble(t, func(l *lab) {
				a := l.machine("a")
				b := l.machine("b")
				c := l.machine("c")
				var wrong atomic.Bool
				wrong.Store(true)
				c.editResponse = func(response any) {
					if hash, ok := response.(*pb.GetStateHashResponse); ok && wrong.Load() {
						hash.Members = members
					}
				}
				l.settle(a.start(), b.start(), c.start())
				time.Sleep(4 * applier.CompareInterval)
				warnings := strings.Join(a.node.Warnings(), "\n")
				if strings.Contains(warnings, "members differs from that of c") != wantWarning || strings.Contains(warnings, "of b") {
					l.t.Errorf("the warnings are %q", warnings)
				}
				a.mustPropose("the node only reports")
				wrong.Store(false)
				l.eventually(time.Minute, "the warning ends", func() bool { return len(a.node.Warnings()) == 0 })
			})
		})
	}
}
