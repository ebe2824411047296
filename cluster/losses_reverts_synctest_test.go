package cluster

import (
	"context"
	"errors"
	"slices"
	"time"
	"uuid"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// revertMajority reverts the whole disks of most voters, as a hypervisor does, while the other nodes are away. Nothing can
// detect that in advance, so the cluster loses what it has decided since. The others then return with their journals.
func (r *lossRun) revertMajority(*machine) {
	voters := r.voting()
	r.random.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	reverted := voters[:len(voters)/2+1]
	witnesses := r.apart(reverted...)
	r.await(retryTimeout, "I14: the writes end", r.drain)
	r.ready()
	r.sleep(3 * time.Second) // no file changes while it is copied
	copied := r.someLeader().node.Store().State()
	copies := map[*machine]*machine{}
	for _, m := range reverted {
		copies[m] = r.copyOf(m)
	}
	r.activate(r.random.IntN(4))
	if r.failed() {
		return
	}

	r.lossReports.expect(true)
	keepRunning := r.chance(0.3)
	if keepRunning {
		r.cutOff(witnesses...)
		for _, m := range witnesses {
			r.release(m)
		}
	} else {
		r.powerOff(witnesses...)
	}
	r.powerOff(reverted...)
	undone := slices.DeleteFunc(servedActivations(witnesses), func(a activation) bool { return a.isIn(copied) })
	r.tasks.forgetTerms()
	r.note("the whole disks of %v are reverted", reverted)
	for m, old := range copies {
		copyDirectory(r.t, old.cfg.DataDirectory, m.cfg.DataDirectory)
		m.disk = old.disk
		r.must(identity.ClaimOrigin(m.cfg.DataDirectory))
	}
	for _, m := range reverted {
		r.must(r.launch(m))
	}
	r.await(time.Minute, "I14: the reverted voters have a leader", func() bool {
		return !slices.ContainsFunc(reverted, func(m *machine) bool { return !m.node.caughtUp.Load() })
	})
	r.activate(r.random.IntN(4)) // these get the numbers of the lost ones
	if r.failed() {
		return
	}

	served := servedActivations(r.machines)
	var longest uint64
	for _, m := range r.machines {
		longest = max(longest, m.lastIndex())
	}
	r.net.Heal()
	if !keepRunning {
		for _, m := range witnesses {
			r.must(r.launch(m))
		}
	}
	r.awaitOneHistory(longest)
	if r.failed() {
		return
	}
	r.judgeLostDecisions(served, undone)
	r.resumeEnvironment()
	r.continueFrom(r.someLeader().node.Store().State(), copied.Index())
	clear(r.members)
	for _, m := range r.machines {
		r.adopt(m)
	}
}

// activate lets the leader deploy or roll back a number of times, and gives the nodes time to follow.
func (r *lossRun) activate(count int) {
	last := func() uint64 {
		if env := r.someLeader().node.Store().State().Environment(labEnvironment); env != nil {
			return env.LastActivation
		}
		return 0
	}
	random := newRandomFrom(r.random)
	want := last() + uint64(count)
	r.note("the leader activates up to number %d", want)
	for begun := time.Now(); last() < want && !r.failed(); r.sleep(100 * time.Millisecond) {
		leader := r.someLeader().node
		err := r.call(5*time.Second, func(context.Context) error { return activateNext(leader, random) })
		if err != nil && time.Since(begun) > time.Minute {
			r.report("I14: nothing is activated: %v", err)
		}
	}
	r.sleep(time.Second)
}

// awaitOneHistory restarts the nodes that find their state diverged, as a service manager does, until all have the same state.
// The leader records polls until it is past the longest earlier log, because a node's memory of that log would keep a reverted
// peer from starting again.
func (r *lossRun) awaitOneHistory(longest uint64) {
	for begun := time.Now(); !r.failed(); r.sleep(time.Second) {
		if time.Since(begun) > 5*time.Minute {
			r.report("I11: the nodes do not return to one history\n%s", r.describe())
		}
		for _, m := range r.machines {
			r.restartIfDiverged(m)
		}
		leader := r.leading()
		if leader == nil {
			continue
		}
		state := leader.node.Store().State()
		differs := func(m *machine) bool {
			return m.node.applier.Err() != nil || !m.isMemberAt(leader) || m.node.Store().State().Hash() != state.Hash()
		}
		if state.Index() > longest && !slices.ContainsFunc(r.machines, differs) {
			return
		}
		_ = r.call(time.Second, func(ctx context.Context) error { return second(leader.node.Propose(ctx, poll(uuid.New().String()))) })
	}
}

func (r *lossRun) restartIfDiverged(m *machine) {
	err := m.exit()
	if err == nil {
		return
	}
	if !errors.Is(err, errDiverged) {
		r.report("I14: %s exits: %v", m, err)
	}
	r.powerOff(m)
	r.must(r.launch(m))
}

// resumeEnvironment ends the pause that follows a lost decision.
func (r *lossRun) resumeEnvironment() {
	leader := r.someLeader()
	if leader.node.Store().State().Environment(labEnvironment).Pause == nil {
		return
	}
	command := poll(uuid.New().String())
	command.Payload = &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: labEnvironment}}}
	r.must(r.call(10*time.Second, func(context.Context) error { return second(leader.propose(5*time.Second, command)) }))
}
