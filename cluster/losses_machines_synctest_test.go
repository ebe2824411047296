package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// newMachine returns a machine that is not started yet. Its node has a new id, unless one is given.
func (r *lossRun) newMachine(nodeID string) *machine {
	number := len(r.all)
	m := r.machine(fmt.Sprint("n", number), r.profile.configure)
	if nodeID != "" {
		m.cfg.NodeID = nodeID
	}
	m.snapshots = &snapshotFaults{}
	m.cfg.EraseCopies = m.eraseCopies
	if r.profile.deploys {
		m.startReconciler = r.startReconciler
	}
	if r.profile.files && number%3 == 0 {
		m.cfg.Outlives = true // in a test, Config.Exit cannot stop a node with real files
		return m
	}
	m.disk = newFrailDisk(rand.New(rand.NewPCG(r.seed, uint64(number))))
	return m
}

func (m *machine) String() string { return m.cfg.NodeID }

// launch starts a machine with the current addresses of the others. Neither the clients nor the judges know of it.
func (r *lossRun) launch(m *machine) error {
	m.cfg.Join = nil
	for _, member := range r.machines {
		m.cfg.Join = append(m.cfg.Join, member.cfg.GossipAdvertise)
	}
	r.note("%s starts", m)
	return m.tryStart()
}

// begin starts a machine for the clients and the judges.
func (r *lossRun) begin(m *machine) {
	if m.cancel != nil { // a failure has cut the fault short
		return
	}
	if err := r.launch(m); err != nil {
		r.report("I14: %s does not start: %v", m, err)
		return
	}
	if r.profile.deploys {
		r.judgeRank(m)
	}
	r.adopt(m)
}

func (r *lossRun) adopt(m *machine) {
	r.watch(m)
	r.use(m.node)
}

// release takes a machine from the clients and the judges.
func (r *lossRun) release(m *machine) {
	r.unwatch(m)
	r.drop(m.node)
}

// stop ends a machine with an orderly shutdown.
func (r *lossRun) stop(m *machine) {
	if m.cancel == nil {
		return
	}
	r.note("%s stops", m)
	r.unwatch(m)
	if err := m.stop(); err != nil { // it may have waited for late bytes
		r.note("%s stops with: %v", m, err)
	}
	r.drop(m.node)
}

// powerOff crashes machines at the same moment. Their connections are closed, as after kill -9.
func (r *lossRun) powerOff(ms ...*machine) {
	ms = slices.DeleteFunc(slices.Clone(ms), func(m *machine) bool { return m.cancel == nil })
	r.note("%v crash", ms)
	for _, m := range ms {
		r.net.Down(m.ip)
		r.die(m)
	}
	for _, m := range ms {
		m.kill()
	}
}

// die keeps a machine's process from changing its disk.
func (r *lossRun) die(m *machine) {
	r.release(m)
	m.snapshots.crashed.Store(true)
	if m.reconciler != nil {
		m.reconciler.files.dead.Store(true)
	}
	if m.disk != nil {
		m.disk.crash()
	}
}

// exit returns why a machine's process has ended itself, or nil.
func (m *machine) exit() error {
	if m.disk != nil && m.disk.gaveUp.Load() {
		return *m.disk.exitReason.Load()
	}
	return m.ended()
}

// awaitExit waits until a machine that the judges do not watch exits with one of the errors.
func (r *lossRun) awaitExit(m *machine, promise string, want ...error) {
	if m.cancel == nil {
		return
	}
	r.await(time.Minute, promise, func() bool { return m.exit() != nil })
	err := m.exit()
	if err != nil && !slices.ContainsFunc(want, func(target error) bool { return errors.Is(err, target) }) {
		r.report("%s, but %s exits with: %v", promise, m, err)
	}
	r.powerOff(m)
}

// expectExit starts a machine that must exit with one of the errors.
func (r *lossRun) expectExit(m *machine, promise string, want ...error) {
	if err := r.launch(m); err != nil {
		r.report("%s, but %s does not start: %v", promise, m, err)
	}
	r.awaitExit(m, promise, want...)
}

func (r *lossRun) where(matches func(*machine) bool) []*machine {
	return slices.DeleteFunc(slices.Clone(r.machines), func(m *machine) bool { return !matches(m) })
}

// apart returns all machines except some.
func (r *lossRun) apart(from ...*machine) []*machine {
	return r.where(func(m *machine) bool { return !slices.Contains(from, m) })
}

func (r *lossRun) voting() []*machine   { return r.where(func(m *machine) bool { return m.cfg.Voter }) }
func (r *lossRun) replicas() []*machine { return r.apart(r.voting()...) }

// running returns all machines with a process, also those that are no members.
func (r *lossRun) running() (ms []*machine) {
	for _, m := range r.all {
		if m.cancel != nil {
			ms = append(ms, m)
		}
	}
	return ms
}

// leading returns the member that leads the newest term, or nil.
func (r *lossRun) leading() (leader *machine) {
	var newest uint64
	for _, m := range r.machines {
		if m.cancel == nil {
			continue
		}
		if term := m.node.leading.Load(); term != nil && term.Number > newest {
			leader = m
			newest = term.Number
		}
	}
	return leader
}

// someLeader waits for a leader. After a failure it returns any machine.
func (r *lossRun) someLeader() *machine {
	var leader *machine
	r.await(time.Minute, "I14: there is a leader", func() bool {
		leader = r.leading()
		return leader != nil
	})
	if leader == nil {
		return r.machines[0]
	}
	return leader
}

func (r *lossRun) someFollower() *machine { return seed.Pick(r.random, r.apart(r.someLeader())...) }

// describe returns what each member knows, for the report of a failure.
func (r *lossRun) describe() string {
	var lines []string
	for _, m := range r.machines {
		if m.cancel == nil {
			lines = append(lines, fmt.Sprintf("  %s is down", m))
			continue
		}
		s := m.node.Status()
		stats := m.node.Stats()
		lines = append(lines, fmt.Sprintf("  %s: %s in term %d, leader %q, applied %d, log %d, members %v; %s",
			m, s.State, s.Term, s.LeaderID, s.AppliedIndex, stats.LastLogIndex, s.Servers, s.WaitsFor))
		if err := m.exit(); err != nil {
			lines = append(lines, fmt.Sprintf("    it has exited: %v", err))
		}
		if places := m.node.RemovedData(); len(places) > 0 {
			lines = append(lines, fmt.Sprintf("    it has removed data in %q", places))
		}
	}
	return strings.Join(lines, "\n")
}
