package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/requestid"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The limits of a cluster's size. With three voters or more, it survives the repair of one node during any change.
const (
	minVoters   = 3
	maxVoters   = 5
	maxReplicas = 2
)

func (r *lossRun) addVoter() func() {
	if len(r.voting()) < maxVoters {
		r.add(r.newMachine(""))
	}
	return nil
}

func (r *lossRun) addReplica() func() {
	if len(r.replicas()) < maxReplicas {
		m := r.newMachine("")
		m.cfg.Voter = false
		m.cfg.Ephemeral = r.chance(0.4)
		r.add(m)
	}
	return nil
}

func (r *lossRun) add(m *machine) {
	r.machines = append(r.machines, m)
	r.begin(m)
}

// dropReplica stops a read replica for good. It leaves, or the leader removes it once it has expired.
func (r *lossRun) dropReplica() func() {
	if len(r.replicas()) == 0 { // an autoscaler's replica, which lives for a moment
		m := r.newMachine("")
		m.cfg.Voter = false
		m.cfg.Ephemeral = true
		r.add(m)
		r.within(r.between(0, 2*time.Second), m.node.caughtUp.Load)
	}
	m := seed.Pick(r.random, r.replicas()...)
	if r.chance(0.8) {
		r.stop(m)
	} else {
		r.powerOff(m)
	}
	r.machines = r.apart(m)
	return nil
}

// changeRole restarts a voter as a read replica, or the other way round.
func (r *lossRun) changeRole() func() {
	m := r.someFollower()
	mayDemote := m.cfg.Voter && len(r.voting()) > minVoters
	mayPromote := !m.cfg.Voter && len(r.voting()) < maxVoters
	if !mayDemote && !mayPromote {
		return nil
	}
	r.stop(m)
	m.cfg.Voter = !m.cfg.Voter
	m.cfg.Ephemeral = false
	r.note("%s becomes a voter: %t", m, m.cfg.Voter)
	r.begin(m)
	return nil
}

// insistently repeats an operator's request at any node until it succeeds. The returned function waits for that.
func (r *lossRun) insistently(what string, request func(context.Context, *Node) error) (await func()) {
	random := newRandomFrom(r.random)
	done := make(chan struct{})
	r.background.Go(func() {
		defer close(done)
		err := ErrNoLeader
		for begun := time.Now(); err != nil && !r.failed(); time.Sleep(50 * time.Millisecond) {
			if time.Since(begun) > retryTimeout {
				r.report("I14: %s does not succeed: %v", what, err)
			}
			if n := r.any(random); n != nil {
				ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
				err = request(ctx, n)
				cancel()
				if err == nil && !r.uses(n) {
					err = ErrUnknownOutcome // the node was lost before the operator got the response
				}
			}
		}
	})
	return func() { r.within(2*retryTimeout, func() bool { return isClosed(done) }) }
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// removeVoter removes any voter, also the leader. Unless that node is restarted, it must stop serving (I26).
func (r *lossRun) removeVoter() func() {
	if len(r.voting()) <= minVoters {
		return nil
	}
	m := seed.Pick(r.random, r.voting()...)
	process := m.node
	registered := process.caughtUp.Load() && time.Since(r.processes[m].began) > 15*time.Second
	request := newRequest()
	removed := r.remove(m, request)
	return func() {
		removed()
		if m.node == process && registered {
			r.await(time.Minute, "I26: a removed node stops serving", func() bool { return process.Fenced() && process.Status().State == StateRemoved })
		}
		if r.chance(0.25) { // a restart lets it rejoin
			r.stop(m)
			r.begin(m)
			r.ready()
			r.remove(m, request)() // a late retry must not remove it again (I3)
			return
		}
		r.powerOff(m)
		r.machines = r.apart(m)
		r.remove(m, newRequest())() // it may have rejoined after a restart
	}
}

func newRequest() requestid.Request {
	return requestid.Request{ID: uuid.New().String(), IssuedAt: time.Now().UnixMilli()}
}

func (r *lossRun) remove(m *machine, request requestid.Request) (await func()) {
	r.note("%s is removed by request %.8s", m, request.ID)
	return r.insistently("the removal of "+m.cfg.NodeID, func(ctx context.Context, n *Node) error {
		_, err := n.RemoveUnlessLastHolder(requestid.With(ctx, request), nil, m.cfg.NodeID)
		if errors.Is(err, ErrUnknownNode) {
			return nil
		}
		return err
	})
}

// tryRefusedChanges checks the requests that a cluster must refuse, with one voter down.
func (r *lossRun) tryRefusedChanges(leader *machine) {
	r.powerOff(leader)
	r.awaitSuccessor(leader)
	r.sleep(2 * defaultTimeouts.MaxSilence())
	called := seed.Pick(r.random, r.apart(leader)...)
	wantError := func(what string, want error, request func(context.Context) error) {
		if err := r.call(10*time.Second, request); !errors.Is(err, want) {
			r.report("%s responds to %s with %v, want %v", called, what, err, want)
		}
	}
	wantError("the removal of a stranger", ErrUnknownNode, func(ctx context.Context) error { return second(called.node.Remove(ctx, nil, "stranger")) })
	wantError("a transfer to a stranger", ErrUnknownNode, func(ctx context.Context) error { return called.node.Transfer(ctx, nil, "stranger") })
	if len(r.voting()) == minVoters {
		needed := r.someLeader().cfg.NodeID
		wantError("a removal that loses the quorum", errWouldLoseQuorum, func(ctx context.Context) error { return second(called.node.Remove(ctx, nil, needed)) })
	}
	var result fsm.Result
	err := r.call(10*time.Second, func(ctx context.Context) (err error) {
		result, err = called.node.FinishUpgrade(ctx, nil)
		return err
	})
	if err != nil || result.Refusal == nil || result.Refusal.Class != fsm.ClassExists {
		r.report("the newest format is enabled, but %s finishes an upgrade with %v, %v", called, result.Refusal, err)
	}
	r.begin(leader)
	r.tryToJoinAt(called)
}

// tryToJoinAt starts a new node with the Raft address of a running member. It must not be admitted.
func (r *lossRun) tryToJoinAt(member *machine) {
	m := r.newMachine("")
	m.cfg.RaftAdvertise = member.cfg.RaftAdvertise
	r.must(r.launch(m))
	r.await(time.Minute, "a node with the address of a member is refused", func() bool {
		return strings.Contains(m.node.Status().WaitsFor, "remove that node first")
	})
	r.stop(m)
}

// rotateGossipKey restarts the leader between the steps of a rotation. No key may be used while a member may lack it.
func (r *lossRun) rotateGossipKey(leader *machine) {
	old := KeyFingerprint(r.profile.gossipKey)
	key, _ := dataFile(r.random.Uint64(), 32)
	step := func(c KeyChange) {
		r.insistently("a step of a key rotation", func(ctx context.Context, n *Node) error { return second(n.ChangeGossipKey(ctx, c)) })()
	}
	step(KeyChange{Operation: InstallKey, Key: key})
	r.powerOff(leader)
	called := r.apart(leader)[0].node
	use := KeyChange{Operation: UseKey, Fingerprint: KeyFingerprint(key)}
	if err := r.call(10*time.Second, func(ctx context.Context) error { return second(called.ChangeGossipKey(ctx, use)) }); !errors.Is(err, errUnknownKey) {
		r.report("a key is used while %s is down: %v", leader, err)
	}
	r.begin(leader)
	r.ready()
	step(use)
	step(KeyChange{Operation: RemoveKey, Fingerprint: old})
	r.profile.gossipKey = key
	for _, m := range r.machines {
		m.cfg.GossipKey = key
	}
	for _, node := range called.GossipKeys(r.t.Context()) {
		if node.Err != nil || !slices.Equal(node.All, []string{use.Fingerprint}) {
			r.report("after a rotation, %s has the keys %v: %v", node.NodeID, node.All, node.Err)
		}
	}
}
