package cluster

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// loseMajority empties the disks of most voters, while the survivors have logs of different ages. An operator then recovers
// on the node that the product names or accepts. Nothing that a survivor had applied may be lost.
func (r *lossRun) loseMajority(leader *machine) {
	if len(r.replicas()) == 0 && r.chance(0.5) {
		r.addReplica()
		r.ready()
	}
	outdated := seed.Pick(r.random, r.voting()...)
	if r.chance(0.5) {
		outdated = r.depose(leader)
	} else {
		r.powerOff(outdated)
		r.writesGoOn("while a voter is down")
		r.await(retryTimeout, "I14: the writes end", r.drain)
	}
	if r.failed() {
		return
	}
	r.powerOff(r.machines...)

	candidates := slices.DeleteFunc(r.voting(), func(m *machine) bool { return m == outdated })
	r.random.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
	emptied := candidates[:(len(r.voting())+1)/2]
	survivors := r.apart(emptied...)
	var applied uint64
	for _, m := range survivors {
		if !m.cfg.Ephemeral {
			applied = max(applied, m.node.Store().State().Index())
		}
	}
	r.note("the disks of %v are lost", emptied)
	for _, m := range emptied {
		m.wipe()
		r.begin(m)
	}

	if r.chance(0.4) {
		r.failRecovery(outdated)
	}
	chosen := r.chooseSurvivor(survivors)
	if chosen == nil {
		return
	}
	r.powerOff(survivors...)
	r.recoverOn(chosen)
	r.secret = nil
	r.must(r.launch(chosen))
	r.await(time.Minute, "I14: the recovered node leads", func() bool { return chosen.node.caughtUp.Load() })
	if r.failed() {
		return
	}
	r.continueFrom(chosen.node.Store().State(), applied)
	r.adopt(chosen)
	r.writesGoOn("after a recovery")
	for _, m := range survivors {
		switch {
		case m == chosen:
			continue
		case m.cfg.Ephemeral: // it may have decisions that the recovery gave up, and is replaced
			m.wipe()
		default:
			r.expectExit(m, "I3: a node from before a recovery gives way", errRecoveredWithout)
		}
		r.begin(m)
	}
	if !chosen.cfg.Voter {
		r.await(time.Minute, "I14: the voters are promoted again", func() bool { return len(chosen.node.group.Voters()) >= len(r.voting()) })
		r.stop(chosen) // as the manual says, so that it is a read replica again
		r.begin(chosen)
	}
	if r.chance(0.5) {
		r.interruptRejoin(chosen)
	}
}

// interruptRejoin empties a node's disk, and cuts the node off for a while once it has installed a snapshot. The members in
// that snapshot can be older than the node's removal.
func (r *lossRun) interruptRejoin(m *machine) {
	r.ready()
	if r.failed() {
		return
	}
	r.powerOff(m)
	installed := m.snapshots.installed.Load()
	others := addressesOf(r.apart(m))
	m.snapshots.afterInstall(func() { r.net.Isolate(m.ip, others...) })
	r.note("the disk of %s is emptied, and it is cut off after its first snapshot", m)
	m.wipe()
	r.begin(m)
	r.within(15*time.Second, func() bool { return m.snapshots.installed.Load() > installed })
	m.snapshots.afterInstall(nil)
	r.sleep(4 * time.Second)
	r.net.Heal()
}

// depose leaves a leader with the longest log, whose end was never committed. Half of the time, it then installs a snapshot
// that ends among those entries, and receives nothing more.
func (r *lossRun) depose(old *machine) *machine {
	const uncommitted = 300
	r.cutOff(old)
	common := old.lastIndex()
	r.note("%s appends %d entries that it cannot commit", old, uncommitted)
	for range uncommitted {
		r.background.Go(func() { old.node.group.Raft().Barrier(time.Second) })
	}
	r.awaitSuccessor(old)
	r.awaitCompaction(common)
	r.await(retryTimeout, "I14: the writes end", r.drain)
	if r.chance(0.5) {
		// The successor still has a request pending that would repair the log without a snapshot.
		successor := r.someLeader()
		r.powerOff(successor)
		r.begin(successor)
		r.sleep(3 * time.Second)
		installed := old.snapshots.installed.Load()
		old.snapshots.afterInstall(func() { r.net.Isolate(old.ip, addressesOf(r.machines)...) })
		r.net.Heal()
		r.within(15*time.Second, func() bool { return old.snapshots.installed.Load() > installed })
		old.snapshots.afterInstall(nil)
	}
	r.powerOff(r.machines...)
	r.net.Heal()
	return old
}

func addressesOf(ms []*machine) (ips []string) {
	for _, m := range ms {
		ips = append(ips, m.ip)
	}
	return ips
}

// recoveryAdvice finds the node that a status tells the operator to recover on.
var recoveryAdvice = regexp.MustCompile(`stop (\S+), run there: honua cluster recover`)

// chooseSurvivor returns the node that a status names, or the first that `honua cluster recover` accepts. The node is
// stopped.
func (r *lossRun) chooseSurvivor(survivors []*machine) *machine {
	if len(survivors) == 1 && r.chance(0.5) { // no start tidies its disk before the recovery
		r.wantRecoveryAccepted(survivors[0])
		return survivors[0]
	}
	for _, m := range survivors {
		r.begin(m)
	}
	if r.chance(0.5) {
		return r.followStatus(seed.Pick(r.random, survivors...))
	}
	for _, i := range r.random.Perm(len(survivors)) {
		m := survivors[i]
		if m.cfg.Ephemeral { // the command refuses these
			continue
		}
		r.sleep(3 * time.Second)
		r.powerOff(m)
		err := r.checkRecovery(m)
		r.note("a recovery on %s: %v", m, err)
		if err == nil {
			return m
		}
		r.begin(m)
	}
	r.report("I14: no survivor may be recovered\n%s", r.describe())
	return nil
}

func (r *lossRun) followStatus(asked *machine) *machine {
	r.sleep(5 * time.Second)
	var advice []string
	r.await(time.Minute, "the status names the node to recover on", func() bool {
		advice = recoveryAdvice.FindStringSubmatch(asked.node.Status().WaitsFor)
		return advice != nil
	})
	if advice == nil {
		return nil
	}
	r.note("the status of %s says: %s", asked, asked.node.Status().WaitsFor)
	named := r.where(func(m *machine) bool { return m.cfg.NodeID == advice[1] && !m.cfg.Ephemeral })
	if len(named) == 0 {
		r.report("the status names %s, which cannot be recovered", advice[1])
		return nil
	}
	r.powerOff(named[0])
	if err := r.checkRecovery(named[0]); err != nil {
		r.report("I3: the status names %s, but a recovery there is refused: %v", named[0], err)
	}
	return named[0]
}

func (r *lossRun) wantRecoveryAccepted(m *machine) {
	if err := r.checkRecovery(m); err != nil {
		r.report("I14: the recovery on %s is refused: %v", m, err)
	}
}

func (r *lossRun) checkRecovery(m *machine) error {
	return m.onFiles(func() error {
		return r.call(30*time.Second, func(ctx context.Context) error { return CheckRecovery(ctx, m.cfg) })
	})
}

// recoverOn makes a stopped machine the only member of its cluster. A first attempt may fail to write a file, and the
// operator must then be able to repeat the command.
func (r *lossRun) recoverOn(m *machine) {
	r.sleep(time.Second) // Raft names a snapshot after the millisecond, and no operator is that fast
	if r.chance(0.3) {
		r.note("a recovery on %s cannot write the lineage", m)
		if err := m.onFiles(func() error { return m.withUnwritableLineage(m.recoverAlone) }); err == nil {
			r.report("a recovery succeeds without writing the lineage")
		}
		r.wantRecoveryAccepted(m)
		r.sleep(time.Second)
	}
	r.note("the cluster is recovered on %s", m)
	if err := m.onFiles(m.recoverAlone); err != nil {
		r.report("I14: the recovery on %s fails: %v", m, err)
	}
}

func (m *machine) recoverAlone() error {
	return second(Recover(m.cfg.NodeID, m.cfg.DataDirectory, m.cfg.RaftAdvertise, m.cfg.Logger))
}

// withUnwritableLineage runs a command that can read the lineage once, and cannot replace it. Permissions would not stop
// root, so the file is a named pipe that becomes a directory while it is read.
func (m *machine) withUnwritableLineage(command func() error) error {
	path := filepath.Join(m.cfg.DataDirectory, identity.LineageFile)
	content, err := os.ReadFile(path)
	if err = errors.Join(err, os.Remove(path), exec.Command("mkfifo", path).Run()); err != nil {
		m.lab.t.Fatal(err)
	}
	served := make(chan error, 1)
	serve := func() {
		pipe, err := os.OpenFile(path, os.O_WRONLY, 0)
		if err == nil {
			err = errors.Join(second(pipe.Write(content)), os.Remove(path), os.Mkdir(path, 0o700), pipe.Close())
		}
		served <- err
	}
	go serve()
	failure := command()
	if err := errors.Join(<-served, os.Remove(path), os.WriteFile(path, content, 0o600)); err != nil {
		m.lab.t.Fatal(err)
	}
	return failure
}

// splitBrain recovers on one node by force, and starts the old majority while that node is down. Once they meet, the
// smaller side must refuse changes, and rejoining it must repair the cluster.
func (r *lossRun) splitBrain(forced *machine) {
	r.await(retryTimeout, "I14: the writes end", r.drain)
	r.powerOff(forced)
	r.awaitSuccessor(forced)
	if err := r.checkRecovery(forced); !errors.Is(err, ErrRecoveryNotNeeded) {
		r.report("I3: the others have a leader, but a recovery on %s gets: %v", forced, err)
	}
	r.must(forced.onFiles(forced.recoverAlone))
	r.must(r.launch(forced))
	if r.failed() {
		return
	}
	r.discardSmallerSide(forced)
}

// discardSmallerSide waits until a recovered node has met the others, and rejoins it. The recovery has committed all of its
// log, so it may have served an activation that the others lack.
func (r *lossRun) discardSmallerSide(m *machine) {
	r.await(time.Minute, "the smaller side of a split brain refuses changes", func() bool { return errors.Is(m.node.checkAvailable(), errYielded) })
	r.powerOff(m)
	if r.failed() {
		return
	}
	r.must(m.onFiles(func() error { return second(Rejoin(m.cfg.DataDirectory, m.cfg.Logger)) }))
	if !r.profile.deploys || m.servedActivation().index == 0 || m.servedActivation().isIn(r.someLeader().node.Store().State()) {
		r.begin(m)
		return
	}
	served := m.servedActivation()
	r.lossReports.expect(true)
	r.begin(m)
	r.ready()
	r.judgeLostDecisions([]activation{served}, nil)
	r.resumeEnvironment()
}

// abandonRecovery recovers a node, which stays off because the others return. They activate versions. After a power cut the
// recovered node starts first, and the others must not give way to it.
func (r *lossRun) abandonRecovery(*machine) {
	r.await(retryTimeout, "I14: the writes end", r.drain)
	r.ready()
	abandoned := seed.Pick(r.random, r.voting()...)
	others := r.apart(abandoned)
	r.powerOff(r.machines...)
	r.sleep(time.Second)
	r.note("%s is recovered, and stays off", abandoned)
	r.must(abandoned.onFiles(abandoned.recoverAlone))
	for _, m := range others {
		r.begin(m)
	}
	r.activate(1 + r.random.IntN(3))
	if r.failed() {
		return
	}
	decided := r.someLeader().node.Store().State().Index()
	r.await(time.Minute, "I14: the others follow their leader", func() bool {
		return !slices.ContainsFunc(others, func(m *machine) bool { return m.node.Store().State().Index() < decided })
	})

	r.powerOff(others...)
	r.must(r.launch(abandoned))
	r.await(time.Minute, "I14: the recovered node leads", func() bool { return abandoned.node.caughtUp.Load() })
	for _, m := range others {
		r.begin(m)
	}
	r.discardSmallerSide(abandoned)
}
