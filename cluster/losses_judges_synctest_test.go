package cluster

import (
	"slices"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// process is what the judges remember of one start of a machine.
type process struct {
	began time.Time
	// joins means that it started without a log, in a cluster that existed already.
	joins bool
	// applied and snapshotEnd are the highest indexes so far.
	applied, snapshotEnd uint64
	unwatched            chan struct{}
}

// watch puts a machine's process under the judges.
func (r *lossRun) watch(m *machine) {
	p := &process{began: time.Now(), joins: !m.node.disk.HasState && m.cfg.BootstrapExpect == 0, unwatched: make(chan struct{})}
	r.processes[m] = p
	store := m.node.Store()
	id := m.cfg.NodeID
	r.background.Go(func() { // a state can go back and catch up again between two steps
		var highest uint64
		for {
			changed := store.Changed()
			index := store.State().Index()
			if index < highest {
				r.report("I36: the state of %s goes back from index %d to %d", id, highest, index)
			}
			highest = index
			select {
			case <-changed:
			case <-p.unwatched:
				return
			}
		}
	})
}

func (r *lossRun) unwatch(m *machine) {
	if p := r.processes[m]; p != nil {
		close(p.unwatched)
		delete(r.processes, m)
	}
}

// judge runs after every step, while all goroutines are blocked.
func (r *lossRun) judge() {
	synctest.Wait()
	select {
	case id := <-r.exits:
		r.report("I14: %s calls Config.Exit", id)
	default:
	}
	for m, p := range r.processes {
		if err := m.exit(); err != nil {
			r.report("I14: %s exits: %v", m, err)
		}
		if m.node.group.Raft() == nil {
			continue
		}
		r.judgeIndexes(m, p)
		r.judgeMembers(m)
		r.judgePromotion(m, p)
		if r.profile.deploys {
			m.noteRank()
		}
	}
}

// judgeIndexes checks that a process never goes back (I36).
func (r *lossRun) judgeIndexes(m *machine, p *process) {
	applied := m.node.group.Raft().AppliedIndex()
	if applied < p.applied {
		r.report("I36: the applied index of %s falls from %d to %d", m, p.applied, applied)
	}
	p.applied = applied

	snapshotEnd, _ := m.node.disk.SnapshotEnd()
	if snapshotEnd < p.snapshotEnd {
		r.report("I36: the newest snapshot of %s goes back from index %d to %d", m, p.snapshotEnd, snapshotEnd)
	}
	p.snapshotEnd = snapshotEnd
}

// memberHistory has the members that a node had after it had applied its whole log up to a position.
type memberHistory map[logPosition]memberRecord

type logPosition struct {
	recovery string
	index    uint64
}

type memberRecord struct {
	witness string
	servers []raft.Server
}

// judgeMembers checks that all nodes, at any time, have the same members at the same position of the log (I36).
func (r *lossRun) judgeMembers(m *machine) {
	own := m.node.group.Raft()
	index := own.AppliedIndex()
	if index == 0 || index < own.LastIndex() { // the rest of the log may change the members
		return
	}
	at := logPosition{m.node.Recovery(), index}
	servers := m.node.group.Servers()
	first, known := r.members[at]
	if !known {
		r.members[at] = memberRecord{m.cfg.NodeID, servers}
		return
	}
	if !slices.Equal(first.servers, servers) {
		r.report("I36: at index %d, %s has the members %v, and %s had %v", index, m, servers, first.witness, first.servers)
	}
}

// judgePromotion checks that a new node gets no vote before it has any of the log. Such a vote would count toward the
// quorum, and could not help to commit anything (I14).
func (r *lossRun) judgePromotion(m *machine, p *process) {
	leader := r.leading()
	if !p.joins || m.lastIndex() > 0 || leader == nil {
		return
	}
	record := leader.node.Store().State().Node(m.cfg.NodeID)
	if record != nil && record.Incarnation == m.node.Incarnation() && leader.suffrage(m.cfg.NodeID) == "voter" {
		r.report("I14: %s is promoted with an empty log", m)
	}
}

// ready waits until the leader has exactly the expected members, and all have caught up with it.
func (r *lossRun) ready() {
	var target uint64
	r.await(90*time.Second, "I14: all members are back, and have caught up", func() bool {
		leader := r.leading()
		if leader == nil || len(leader.node.group.Servers()) != len(r.machines) {
			target = 0
			return false
		}
		if slices.ContainsFunc(r.machines, func(m *machine) bool { return !m.isMemberAt(leader) }) {
			target = 0
			return false
		}
		if target == 0 {
			target = leader.lastIndex()
		}
		return !slices.ContainsFunc(r.machines, func(m *machine) bool { return m.node.group.Raft().AppliedIndex() < target })
	})
}

// isMemberAt reports whether a machine serves, and a leader knows it with its data directory, address and role.
func (m *machine) isMemberAt(leader *machine) bool {
	if m.cancel == nil || !m.node.caughtUp.Load() || m.node.Fenced() {
		return false
	}
	record := leader.node.Store().State().Node(m.cfg.NodeID)
	if record == nil || record.Incarnation != m.node.Incarnation() {
		return false
	}
	server, known := leader.node.group.Server(m.cfg.NodeID)
	return known && string(server.Address) == m.cfg.RaftAdvertise && (server.Suffrage == raft.Voter) == m.cfg.Voter
}

// electionBound is how long a connected majority may be without a leader, once no bytes are late.
const electionBound = 15 * time.Second

// awaitSuccessor waits until the others have a leader, if they are a majority without the lost machines (I14).
func (r *lossRun) awaitSuccessor(lost ...*machine) {
	elected := func() bool {
		return slices.ContainsFunc(r.apart(lost...), func(m *machine) bool { return m.cancel != nil && m.node.leading.Load() != nil })
	}
	if !r.hasMajorityWithout(lost...) {
		r.note("the others are no majority")
		r.within(r.between(time.Second, 3*time.Second), elected)
		return
	}
	// A change of the members that was in flight can take the majority away.
	r.await(r.late.remaining()+electionBound, "I14: a connected majority has a leader", func() bool {
		return elected() || !r.hasMajorityWithout(lost...)
	})
	if slices.ContainsFunc(r.apart(lost...), func(m *machine) bool { return m.cancel != nil && m.node.Exited(lost[0].cfg.NodeID) }) {
		r.fast++
	}
}

// hasMajorityWithout reports whether the sound voters are a majority of the members, as the newest remaining log has them.
func (r *lossRun) hasMajorityWithout(lost ...*machine) bool {
	sound := r.where(func(m *machine) bool {
		return m.cancel != nil && m.cfg.Voter && m.node.group.Enabled() && !r.impaired[m] && !slices.Contains(lost, m)
	})
	var voters []string
	var newest [2]uint64
	for _, m := range sound {
		term, index := m.node.disk.LastEntry()
		if end := [2]uint64{term, index}; slices.Compare(end[:], newest[:]) > 0 {
			newest = end
			voters = m.node.group.Voters()
		}
	}
	count := 0
	for _, m := range sound {
		if slices.Contains(voters, m.cfg.NodeID) {
			count++
		}
	}
	return count > len(voters)/2
}

// writesGoOn waits until more writes of the clients are acknowledged.
func (r *lossRun) writesGoOn(when string) {
	r.paused.Store(false)
	before := r.acknowledgedCount()
	r.await(r.late.remaining()+30*time.Second, "I14: writes are acknowledged "+when, func() bool {
		return r.acknowledgedCount() >= before+writers
	})
}

// verify ends all faults, and checks the state of the cluster.
func (r *lossRun) verify() {
	r.t.Helper()
	r.net.SetWeather(memnet.Weather{})
	r.net.Heal()
	r.awaitLateBytes()
	r.ready()
	r.rest()
	if r.tasks.overlap.Load() {
		r.report("I15: two leader tasks in one term, or two at once on a node")
	}
	for _, check := range []func(){r.once, r.agree, r.reportHealth} {
		if !r.failed() {
			check()
		}
	}
	if r.failed() && !r.planted {
		r.t.Error(r.broken)
	}
}

// once checks that every acknowledged write was executed exactly once (I3). Each write raises a counter and returns its
// value, so no value may occur twice. The newest writes are repeated and must return their first result.
func (r *lossRun) once() {
	values := map[uint64]string{}
	for id, first := range r.acknowledged {
		if other, twice := values[first.Value]; twice {
			r.report("I3: requests %s and %s were given the same value %d", id, other, first.Value)
		}
		values[first.Value] = id
		if first.Index+repeatedWrites < r.newest {
			continue
		}
		again, err := r.machines[0].propose(10*time.Second, poll(id))
		if err != nil || !again.Replayed || again.Index != first.Index || again.Value != first.Value {
			r.report("I3: request %s was acknowledged at %d with %d, and now %d with %d, replayed %t: %v",
				id, first.Index, first.Value, again.Index, again.Value, again.Replayed, err)
			return
		}
	}
	state, err := r.machines[0].linear(10 * time.Second)
	if err != nil {
		r.report("I14: a read at rest: %v", err)
		return
	}
	if got := state.Meta().PollGeneration - r.unacknowledged; got != uint64(len(r.acknowledged)) {
		r.report("I3: %d writes were acknowledged, and the state counts %d", len(r.acknowledged), got)
	}
}

// agree checks that nodes with equal indexes have equal state hashes (I11).
func (r *lossRun) agree() {
	r.await(30*time.Second, "I11: all have the same index", func() bool {
		first := r.machines[0].node.Store().State().Index()
		return !slices.ContainsFunc(r.machines, func(m *machine) bool { return m.node.Store().State().Index() != first })
	})
	first := r.machines[0].node.Store().State()
	for _, m := range r.machines {
		if s := m.node.Store().State(); s.Index() == first.Index() && s.Hash() != first.Hash() {
			r.report("I11: %s and %s differ at index %d", m, r.machines[0], first.Index())
		}
	}
}

// reportHealth checks that a healed cluster says so in each node's status and metrics.
func (r *lossRun) reportHealth() {
	r.await(time.Minute, "the status of a healed cluster reports no fault", func() bool {
		leader := r.leading()
		return leader != nil && !slices.ContainsFunc(r.machines, func(m *machine) bool {
			status := m.node.Status()
			stats := m.node.Stats()
			follows := status.HasQuorum && status.LeaderID == leader.cfg.NodeID && stats.Leader == (m == leader)
			return !follows || status.WaitsFor != "" || m.node.DiskError() != nil || m.node.DiskSlow()
		})
	})
	for _, m := range r.machines {
		if err := m.node.ProbeDisk(r.t.Context()); err != nil {
			r.report("the disk of %s is healed, but its probe returns: %v", m, err)
		}
		for _, warning := range m.node.Warnings() {
			if !isLogDeletedWarning(warning) {
				r.report("%s is healed, but warns: %s", m, warning)
			}
		}
	}
}
