package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// These are the faults of TestLeaderLosses in which nodes are mistaken for others: they come back with other addresses,
// with an old copy of their disk, or from before a recovery, or a node of another cluster takes their place.

// confusedEvery is the number of lost leaders for each such fault. With lossesPerRun losses, a cluster gets every kind.
const confusedEvery = 8

// confuse causes the next of these faults, and waits until the cluster is complete again.
func (r *lossRun) confuse(leader *machine) {
	r.net.SetWeather(memnet.Weather{}) // on a bad network, a running process may look as if it had ended
	kinds := []func(*machine){r.moveAll, r.putBackOldDisk, r.addForeignNode, r.recoverOnOne}
	kinds[(r.seed+uint64(r.lost/confusedEvery))%uint64(len(kinds))](leader)
	r.ready()
	r.await(time.Minute, "I14: every node is on record at its address, with its vote", func() bool {
		now := r.leader()
		return now != nil && !slices.ContainsFunc(r.machines, func(m *machine) bool {
			s, ok := now.node.group.Server(m.cfg.NodeID)
			return !ok || string(s.Address) != m.cfg.RaftAdvertise || s.Suffrage != raft.Voter
		})
	})
}

// powerOff stops all given machines at the same moment.
func (r *lossRun) powerOff(ms ...*machine) {
	for _, m := range ms {
		r.silence(m)
	}
	for _, m := range ms {
		r.end(m, false)
	}
}

// apart returns all machines except one.
func (r *lossRun) apart(from *machine) []*machine {
	return slices.DeleteFunc(slices.Clone(r.machines), func(m *machine) bool { return m == from })
}

// writesGoOn waits until another write of the clients is acknowledged.
func (r *lossRun) writesGoOn(when string) {
	r.mu.Lock()
	before := len(r.acknowledged)
	r.mu.Unlock()
	r.await(20*time.Second, "I14: writes are acknowledged "+when, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return len(r.acknowledged) >= before+writers
	})
}

// moveAll stops the cluster and distributes its addresses again among its nodes. Every other time, one node gets an
// address that is new.
func (r *lossRun) moveAll(*machine) {
	r.powerOff(r.machines...)
	var addresses, join []string
	for _, m := range r.machines {
		addresses = append(addresses, m.ip)
	}
	if r.random.IntN(2) == 0 {
		addresses[r.random.IntN(len(addresses))] = fmt.Sprintf("10.0.1.%d", r.lost)
	}
	r.random.Shuffle(len(addresses), func(i, j int) { addresses[i], addresses[j] = addresses[j], addresses[i] })
	for _, ip := range addresses {
		join = append(join, memnet.Addr(ip, 7702))
	}
	for i, m := range r.machines {
		m.cfg.Join = join
		m.at(addresses[i])
	}
	for _, m := range r.machines {
		r.begin(m)
	}
}

// copyOf returns a new machine with a copy of the disk of another one, whose process must have ended.
func (r *lossRun) copyOf(m *machine) *machine {
	c := r.extra(m, "copy")
	c.cfg.BootstrapExpect, c.cfg.Join = m.cfg.BootstrapExpect, m.cfg.Join
	copyDirectory(r.t, m.cfg.DataDirectory, c.cfg.DataDirectory)
	c.disk = m.disk.copied(rand.New(rand.NewPCG(r.seed, uint64(r.lost))))
	return c
}

// extra returns a further machine with the node id of an existing one.
func (r *lossRun) extra(like *machine, kind string) *machine {
	return r.machine(fmt.Sprintf("s%d-%s-%d", r.seed, kind, r.lost), func(c *Config) {
		c.NodeID, c.ClusterName, c.PromotionDelay = like.cfg.NodeID, like.cfg.ClusterName, like.cfg.PromotionDelay
		c.SnapshotThreshold, c.TrailingLogs, c.SnapshotInterval = like.cfg.SnapshotThreshold, like.cfg.TrailingLogs, like.cfg.SnapshotInterval
	})
}

// putBackOldDisk starts a node with an older copy of its disk. The node must not take part. Then it continues with its
// newest disk.
func (r *lossRun) putBackOldDisk(m *machine) {
	r.end(m, false)
	old := r.copyOf(m)
	r.others(m)
	r.begin(m)
	r.ready()
	r.writesGoOn("after a copy was made")
	r.end(m, false)
	old.at(m.ip)
	old.start()
	r.await(30*time.Second, "I15: a node does not vote on an older copy of its disk", func() bool { return old.ended() != nil })
	if err := old.ended(); err != nil && !errors.Is(err, ErrOldDisk) {
		r.report("I15: a node on an older copy of its disk ends with %v", err)
	}
	_ = old.stop()
	r.begin(m)
}

// addForeignNode gives the address and the id of a stopped node to a node of another cluster, while most of the others
// are stopped too. Neither cluster may count the other's nodes or write into their logs.
func (r *lossRun) addForeignNode(gone *machine) {
	stranger := r.extra(gone, "stranger")
	stranger.cfg.BootstrapExpect, stranger.cfg.Join = 1, nil
	stranger.cfg.LeaderTask = &recordedTask{id: "stranger", log: &taskLog{}} // its terms have nothing to do with those of the cluster
	stranger.disk = newFrailDisk(rand.New(rand.NewPCG(r.seed, uint64(r.lost))))
	founded := func() bool { return stranger.node.leading.Load() != nil && stranger.node.clusterID() != "" }
	stranger.start()
	r.await(30*time.Second, "I14: a cluster of one node begins", founded)
	_ = stranger.stop()
	theirs := stranger.node.clusterID()

	r.end(gone, false)
	r.others(gone)
	stranger.at(gone.ip)
	stranger.start()
	r.await(30*time.Second, "I3: a node of another cluster goes on with its own log at an address that was ours", founded)
	away := r.apart(gone)[:len(r.machines)/2]
	r.powerOff(away...)
	time.Sleep(5 * time.Second)
	if state := stranger.node.Store().State(); !founded() || state.Meta().ClusterID != theirs || state.Meta().PollGeneration > 0 {
		r.report("I3: a node of another cluster was written to: it is of cluster %s, and was of %s", state.Meta().ClusterID, theirs)
	}
	for _, m := range away {
		r.begin(m)
	}
	r.writesGoOn("after another cluster had an address")
	_ = stranger.stop()
	r.begin(gone)
}

// recoverOnOne recovers the cluster on the node with the newest log. The others come back later, one after the other,
// with their old disks.
func (r *lossRun) recoverOnOne(*machine) {
	r.powerOff(r.machines...)
	newest := slices.MaxFunc(r.machines, func(a, b *machine) int { return a.disk.compare(b.disk) })
	newest.recoverAlone()
	r.begin(newest)
	r.writesGoOn("after a recovery")
	for _, m := range r.apart(newest) {
		m.start()
		r.await(30*time.Second, "I3: a node from before a recovery gives way", func() bool { return m.ended() != nil })
		if err := m.ended(); err != nil && !errors.Is(err, ErrRecoveredWithout) {
			r.report("I3: a node from before a recovery ends with %v", err)
		}
		_ = m.stop()
		r.begin(m)
	}
}

// recoverAlone makes the machine the only member of its cluster. A recovery works on files, so the disk is written to a
// file and read again.
func (m *machine) recoverAlone() {
	m.lab.t.Helper()
	path := filepath.Join(m.cfg.DataDirectory, storage.LogFile)
	onFile := func(work func(*raftboltdb.BoltStore) error) {
		file, err := raftboltdb.New(raftboltdb.Options{Path: path, NoSync: true, MsgpackUseNewTimeFormat: true})
		if err == nil {
			err = errors.Join(work(file), file.Close())
		}
		if err != nil {
			m.lab.t.Fatal(err)
		}
	}
	onFile(m.disk.writeTo)
	if _, err := Recover(m.cfg.NodeID, m.cfg.DataDirectory, m.cfg.RaftAdvertise, slog.New(slog.DiscardHandler)); err != nil {
		m.lab.t.Fatal(err)
	}
	onFile(m.disk.readFrom)
	if err := os.Remove(path); err != nil {
		m.lab.t.Fatal(err)
	}
}
