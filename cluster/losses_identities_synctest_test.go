package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// These are the scenarios of TestLeaderLosses in which nodes are mistaken for others: they come back with other addresses
// or with an old copy of their disk, or a clone or a node of another cluster takes their place.

func newRandomFrom(random *rand.Rand) *rand.Rand { return rand.New(rand.NewPCG(random.Uint64(), 0)) }

// moveAll stops the cluster and distributes its addresses again among its nodes. Every other time, one node gets an
// address that is new.
func (r *lossRun) moveAll(*machine) {
	r.powerOff(r.machines...)
	var addresses []string
	for _, m := range r.machines {
		addresses = append(addresses, m.ip)
	}
	if r.chance(0.5) {
		addresses[r.random.IntN(len(addresses))] = fmt.Sprintf("10.0.1.%d", r.lost)
	}
	r.random.Shuffle(len(addresses), func(i, j int) { addresses[i], addresses[j] = addresses[j], addresses[i] })
	r.note("%v get the addresses %v", r.machines, addresses)
	for i, m := range r.machines {
		m.at(addresses[i])
	}
	for _, m := range r.machines {
		r.begin(m)
	}
}

// copyOf returns a new machine with a copy of the disk of another one, whose process must have ended.
func (r *lossRun) copyOf(m *machine) *machine {
	r.note("the disk of %s is copied", m)
	c := r.newMachine(m.cfg.NodeID)
	c.cfg.Voter = m.cfg.Voter
	c.cfg.Outlives = m.cfg.Outlives
	copyDirectory(r.t, m.cfg.DataDirectory, c.cfg.DataDirectory)
	c.disk = nil
	if m.disk != nil {
		c.disk = m.disk.copied(newRandomFrom(r.random))
	}
	return c
}

// putBackOldDisk starts a voter with an older copy of its disk, and then with its newest disk again. The copy must not
// take part, even if the nodes that know better are away, and the others have been down since the copy was made.
func (r *lossRun) putBackOldDisk(m *machine) {
	others := slices.DeleteFunc(r.voting(), func(voter *machine) bool { return voter == m })
	var down []*machine
	if r.chance(0.6) {
		down = others[:len(others)/2]
	}
	r.powerOff(append([]*machine{m}, down...)...)
	old := r.copyOf(m)
	r.begin(m)
	r.writesGoOn("after a copy was made")
	r.sleep(6 * time.Second) // the others learn how far its disk has come
	r.powerOff(m)
	if len(down) > 0 {
		r.cutOff(others[len(down):]...)
		r.sleep(2 * time.Second)
	}
	old.at(m.ip)
	r.must(r.launch(old))
	for _, witness := range down {
		r.begin(witness)
	}
	if len(down) > 0 {
		r.sleep(5 * time.Second)
		r.net.Heal()
	}
	if old.cancel != nil && old.node.group.Enabled() {
		r.report("I15: %s takes part with an older copy of its disk", m)
	}
	r.awaitExit(old, "I15: a node does not vote on an older copy of its disk", errOldDisk)
	r.begin(m)
}

// startClone starts a copy of a running node on another machine. The copy must exit, and the original continue.
func (r *lossRun) startClone(m *machine) {
	r.powerOff(m)
	clone := r.copyOf(m)
	r.begin(m)
	r.ready()
	r.expectExit(clone, "I15: the clone of a running node exits", errCopy, errOldDisk)
	r.writesGoOn("after a clone has run")
}

// addForeignNode gives the address and the id of a stopped node to a node of another cluster, while most of the others
// are stopped too. Neither cluster may count the other's nodes or write into their logs.
func (r *lossRun) addForeignNode(gone *machine) {
	stranger := r.newMachine(gone.cfg.NodeID)
	stranger.cfg.BootstrapExpect = 1
	stranger.cfg.Join = nil
	stranger.cfg.LeaderTask = &recordedTask{id: "stranger", log: &taskLog{}} // its terms have nothing to do with those of the cluster
	founded := func() bool { return stranger.node.leading.Load() != nil && stranger.node.clusterID() != "" }
	stranger.start()
	r.await(30*time.Second, "I14: a cluster of one node begins", founded)
	r.stop(stranger)
	theirs := stranger.node.clusterID()

	r.powerOff(gone)
	r.awaitSuccessor(gone)
	stranger.at(gone.ip)
	stranger.start()
	r.await(30*time.Second, "I3: a node of another cluster goes on with its own log at an address that was ours", founded)
	away := r.apart(gone)[:len(r.machines)/2]
	r.powerOff(away...)
	r.sleep(5 * time.Second)
	if state := stranger.node.Store().State(); !founded() || state.Meta().ClusterID != theirs || state.Meta().PollGeneration > 0 {
		r.report("I3: a node of another cluster was written to: it is of cluster %s, and was of %s", state.Meta().ClusterID, theirs)
	}
	for _, m := range away {
		r.begin(m)
	}
	r.writesGoOn("after another cluster had an address")
	r.stop(stranger)
	r.begin(gone)
}

// divergeState changes the state in a follower's memory. The node must notice that, and rejoin (I11).
func (r *lossRun) divergeState(leader *machine) {
	m := seed.Pick(r.random, r.apart(leader)...)
	earlier := m.node.Store().State()
	r.writesGoOn("before a state diverges")
	r.await(retryTimeout, "I14: the writes end", r.drain)
	r.release(m)
	r.ready()
	if r.failed() {
		return
	}
	r.note("%s forgets its last entries, but not their index", m)
	last := clustertest.Entry(r.t, m.node.Store().State().Index(), clustertest.Poll())
	diverged, _, err := fsm.Apply(earlier, fsm.Entry{Index: last.Index, Term: earlier.Meta().Term, Data: last.Data})
	var snapshot bytes.Buffer
	r.must(errors.Join(err, fsm.WriteSnapshot(&snapshot, diverged)))
	r.must(m.node.applier.Restore(io.NopCloser(&snapshot)))
	r.awaitExit(m, "I11: a node with another state exits", errDiverged)
	r.begin(m)
}
