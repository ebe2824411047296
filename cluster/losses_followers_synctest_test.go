package cluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// awaitCompaction lets the writers run until the leader's log no longer reaches an index. Other faults can prevent that.
func (r *lossRun) awaitCompaction(index uint64) {
	paused := r.paused.Swap(false)
	defer r.paused.Store(paused)
	r.within(6*time.Second, func() bool {
		leader := r.leading()
		if leader == nil {
			return false
		}
		first, err := leader.node.disk.Log.FirstIndex()
		return err == nil && first > index+2*writers
	})
}

// maySlowInstalls may make a machine's disk slow for snapshots. A node that takes seconds for each cannot keep up with
// this lab's short log, so the writers pause then.
func (r *lossRun) maySlowInstalls(m *machine) {
	delay := seed.Pick(r.random, 0, 0, 0, 0, 200*time.Millisecond, 200*time.Millisecond, 2*time.Second, 6*time.Second)
	if delay == 0 {
		return
	}
	r.note("%s takes %v to install a snapshot", m, delay)
	m.snapshots.installDelay.Store(int64(delay))
	if delay > time.Second {
		r.impaired[m] = true
		r.paused.Store(true)
	}
}

func (r *lossRun) fallBehindWhileDown(m *machine) {
	index := m.node.Stats().LastLogIndex
	r.powerOff(m)
	r.awaitCompaction(index)
	r.maySlowInstalls(m)
	if r.profile.late && r.chance(0.7) { // on top of the round's weather, because few rounds have a snapshot to delay
		r.delayWrites()
	}
	r.begin(m)
}

// fallBehindWhileCutOff may also delay the node's own snapshot, until after it has installed a newer one.
func (r *lossRun) fallBehindWhileCutOff(m *machine) {
	if r.chance(0.5) {
		r.beginSlowSnapshot(m, r.between(8*time.Second, 20*time.Second))
	}
	r.cutOff(m)
	r.awaitCompaction(m.node.Stats().LastLogIndex)
	r.maySlowInstalls(m)
	r.net.Heal()
}

// beginSlowSnapshot returns while a node is writing its own snapshot.
func (r *lossRun) beginSlowSnapshot(m *machine, delay time.Duration) {
	r.note("%s takes %v for its next snapshot", m, delay)
	m.snapshots.ownDelay.Store(int64(delay))
	r.within(3*time.Second, func() bool { return m.snapshots.writing.Load() > 0 })
	m.snapshots.ownDelay.Store(0)
}

// emptyDisk repairs a node as the manual says.
func (r *lossRun) emptyDisk(m *machine) {
	index := m.node.Stats().LastLogIndex
	r.powerOff(m)
	if r.chance(0.5) { // the leader is then trying to send a snapshot to the old disk
		r.awaitCompaction(index)
	}
	r.repair(m)
}

func (r *lossRun) repair(m *machine) {
	r.note("the disk of %s is emptied", m)
	m.wipe()
	r.maySlowInstalls(m)
	r.begin(m)
}

// crashDuringSnapshot interrupts the node's own snapshot, or one that it installs.
func (r *lossRun) crashDuringSnapshot(m *machine) {
	if r.chance(0.5) {
		r.beginSlowSnapshot(m, time.Second)
	} else {
		r.fallBehindWhileDown(m)
		m.snapshots.installDelay.Store(int64(time.Second))
		r.within(3*time.Second, func() bool { return m.snapshots.writing.Load() > 0 })
	}
	r.powerOff(m)
	m.snapshots.heal()
	r.begin(m)
}

// failSnapshot checks that a node leaves Raft after a failed snapshot, and rejoins with the files that it has.
func (r *lossRun) failSnapshot(m *machine) {
	if r.chance(0.5) {
		r.fallBehindWhileDown(m)
	}
	r.note("the next snapshot of %s fails", m)
	r.unwatch(m)
	r.paused.Store(false)
	m.snapshots.heal()
	m.snapshots.failNext.Store(true)
	r.awaitDiskFailure(m)
	m.snapshots.heal()
	r.leaveServeOnlyMode(m)
	r.begin(m)
}

// awaitDiskFailure stops a machine whose next write fails. A node that was just removed may write nothing.
func (r *lossRun) awaitDiskFailure(m *machine) {
	written := func() bool { return !m.snapshots.failNext.Load() && (m.disk == nil || !m.disk.willFail()) }
	if !r.within(20*time.Second, written) {
		r.powerOff(m)
	}
	r.awaitExit(m, "I3: a node leaves Raft after a failed write", ErrDiskFailed)
}

// leaveServeOnlyMode runs a node without Raft for a moment, as the server does while its disk is not writable. It must
// accept no change.
func (r *lossRun) leaveServeOnlyMode(m *machine) {
	if !m.cfg.Outlives || r.failed() {
		return
	}
	const reason = "the disk is full"
	disk := m.disk
	snapshots := m.snapshots
	m.disk = nil
	m.snapshots = nil
	m.cfg.Aside = reason
	defer func() {
		m.disk = disk
		m.snapshots = snapshots
		m.cfg.Aside = ""
	}()
	if err := r.launch(m); err != nil {
		r.report("I14: %s does not start in serve-only mode: %v", m, err)
		return
	}
	if _, err := m.propose(time.Second, poll("serve-only")); !errors.Is(err, ErrNoLeader) || AsideReason(m.node.Aside()) != reason {
		r.report("I3: in serve-only mode, %s responds to a change with: %v", m, err)
	}
	m.kill()
}

// deleteLeadersSnapshots deletes them while a follower needs one, and no write would cause another.
func (r *lossRun) deleteLeadersSnapshots(m *machine) {
	index := m.node.Stats().LastLogIndex
	r.powerOff(m)
	r.awaitCompaction(index)
	r.paused.Store(true)
	r.within(5*time.Second, r.drain)
	r.sleep(2 * r.profile.snapshotInterval) // a deletion during a snapshot is a failed write
	leader := r.someLeader()
	folder := filepath.Join(leader.cfg.DataDirectory, storage.SnapshotFolder)
	if leader.snapshots.writing.Load() > 0 || !hasSnapshot(folder) {
		r.begin(m)
		return
	}
	r.note("the snapshots of %s are deleted", leader)
	r.must(os.RemoveAll(folder))
	r.begin(m)
	r.await(30*time.Second, "I14: a node replaces its deleted snapshots", func() bool { return hasSnapshot(folder) })
}

func hasSnapshot(folder string) bool {
	sealed, _ := filepath.Glob(filepath.Join(folder, "*", "meta.sha256")) // the pattern is valid
	return len(sealed) > 0
}

// must reports an error of the lab itself.
func (r *lossRun) must(err error) {
	if err != nil {
		r.report("the lab has failed: %v", err)
	}
}

// deleteOpenLog deletes raft.db under a running node, which must write it again.
func (r *lossRun) deleteOpenLog(*machine) {
	m := r.onRealFiles()
	if m == nil {
		return
	}
	r.note("raft.db of %s is deleted", m)
	r.must(os.Remove(m.logFile()))
	r.await(10*time.Second, "I3: a node writes its deleted log again", func() bool {
		_, err := os.Stat(m.logFile())
		return err == nil
	})
}

func isLogDeletedWarning(warning string) bool {
	return strings.Contains(warning, "Raft log was deleted")
}

// onRealFiles returns a member with a real raft.db that has caught up, or nil.
func (r *lossRun) onRealFiles() *machine {
	found := r.where(func(m *machine) bool { return m.disk == nil && m.cancel != nil && m.node.caughtUp.Load() })
	if len(found) == 0 {
		return nil
	}
	return seed.Pick(r.random, found...)
}

// restartIfAllowed stops a node if ok-to-stop agrees. Writes must go on without it.
func (r *lossRun) restartIfAllowed(m *machine) {
	called := seed.Pick(r.random, r.machines...).node
	var members []stopcheck.Member
	err := r.call(5*time.Second, func(ctx context.Context) (err error) {
		members, err = called.replication(ctx, stopcheck.Barrier)
		return err
	})
	verdict := stopcheck.Cluster{HasLeader: err == nil, Members: members}.Check(m.cfg.NodeID)
	r.note("ok-to-stop %s: %s", m, verdict.Reason)
	if verdict.Reason != stopcheck.QuorumRemains || errors.Is(err, errRemoved) {
		return
	}
	r.stop(m)
	r.writesGoOn("after ok-to-stop agreed")
	r.begin(m)
}
