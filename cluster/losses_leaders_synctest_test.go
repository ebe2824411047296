package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// loseLeader ends the leader's term by one of the faults. If a follower needs a snapshot, that is often done during the
// transfer.
func (r *lossRun) loseLeader() {
	duringSnapshot := r.within(r.between(0, time.Second), r.late.snapshotInTransit) && r.chance(0.9)
	r.endDelays() // or no election would have a bound
	if r.late.requestInTransit() && r.chance(0.9) {
		r.note("the term outlasts the late snapshot") // a later term would refuse it
		r.awaitLateBytes()
	}
	leader := r.leading()
	if leader == nil {
		r.note("the other faults have ended the term already")
		return
	}
	faults := r.profile.leaderFaults
	if duringSnapshot {
		r.note("a snapshot is in transit")
		// The other faults do not end the transfer.
		faults = []fault[machineFault]{{"crash", 1, (*lossRun).crashLeader}, {"vanish", 4, (*lossRun).vanishLeader}}
	}
	if fault := pick(r, faults, 1); fault != nil {
		fault(r, leader)
	}
}

func (r *lossRun) crashLeader(leader *machine) {
	r.powerOff(leader)
	r.awaitSuccessor(leader)
	r.begin(leader)
}

// vanishLeader crashes the leader's host, which closes no connection.
func (r *lossRun) vanishLeader(leader *machine) {
	r.note("%s vanishes", leader)
	r.net.Vanish(leader.ip)
	r.die(leader)
	_ = leader.stop()
	r.awaitSuccessor(leader)
	r.net.Up(leader.ip)
	r.begin(leader)
}

func (r *lossRun) stopLeader(leader *machine) {
	r.stop(leader)
	r.awaitSuccessor(leader)
	r.begin(leader)
}

func (r *lossRun) failLeadersDisk(leader *machine) {
	if leader.disk == nil {
		r.crashLeader(leader)
		return
	}
	r.note("the next write of %s fails", leader)
	r.unwatch(leader)
	r.paused.Store(false)
	leader.disk.fail()
	r.awaitDiskFailure(leader)
	r.awaitSuccessor(leader)
	r.leaveServeOnlyMode(leader)
	r.begin(leader)
}

// cutOffLeader separates the leader from the others. One other node may stay with it.
func (r *lossRun) cutOffLeader(leader *machine) {
	lost := []*machine{leader}
	if len(r.machines) > 3 && r.chance(0.5) {
		lost = append(lost, seed.Pick(r.random, r.apart(leader)...))
	}
	r.cutOff(lost...)
	r.awaitSuccessor(lost...)
	r.net.Heal()
}

func (r *lossRun) cutOff(ms ...*machine) {
	r.note("%v are cut off", ms)
	for _, m := range ms {
		for _, other := range r.apart(ms...) {
			r.net.Cut(m.ip, other.ip)
		}
	}
}

func (r *lossRun) deafenLeader(leader *machine) {
	r.note("%s receives nothing", leader)
	for _, m := range r.apart(leader) {
		r.net.CutOneWay(m.ip, leader.ip)
	}
	r.awaitSuccessor(leader)
	r.net.Heal()
}

// freezeLeader delivers the old leader's messages after the election.
func (r *lossRun) freezeLeader(leader *machine) {
	r.note("%s is frozen", leader)
	resume := r.net.Stall(leader.ip)
	r.awaitSuccessor(leader)
	resume()
}

// freezeLeaderBriefly delivers them during the election, or just before it.
func (r *lossRun) freezeLeaderBriefly(leader *machine) {
	r.note("%s is frozen", leader)
	resume := r.net.Stall(leader.ip)
	r.sleep(r.between(900*time.Millisecond, 1050*time.Millisecond))
	resume()
	r.sleep(100 * time.Millisecond)
}

// transferLeadership calls any node, and may name the successor.
func (r *lossRun) transferLeadership(leader *machine) {
	called := seed.Pick(r.random, r.machines...)
	successor := ""
	if r.chance(0.5) {
		successor = seed.Pick(r.random, r.apart(leader)...).cfg.NodeID
	}
	r.note("%s is called to transfer the leadership to %q", called, successor)
	r.handOver(leader, func(ctx context.Context) error { return called.node.Transfer(ctx, nil, successor) })
}

func (r *lossRun) yieldLeadership(leader *machine) {
	r.handOver(leader, func(ctx context.Context) error {
		return leader.node.Yield(ctx, "it cannot reach Git", leader.node.group.Voters())
	})
}

// handOver checks that a successful handover leads to a later term. The successor may lose the election, and then the same
// node leads again.
func (r *lossRun) handOver(leader *machine, request func(context.Context) error) {
	if leader.disk != nil {
		leader.disk.delay(r.between(20*time.Millisecond, 100*time.Millisecond))
		defer leader.disk.delay(0)
	}
	before := leader.node.Status().Term
	if err := r.call(5*time.Second, request); err != nil {
		r.note("no handover: %v", err)
		return
	}
	r.await(time.Minute, "I14: somebody leads a later term", func() bool {
		now := r.leading()
		return now != nil && now.node.Status().Term > before
	})
}

// call runs an operator's request, while the judges go on.
func (r *lossRun) call(limit time.Duration, request func(context.Context) error) error {
	result := make(chan error, 1)
	r.background.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), limit)
		defer cancel()
		result <- request(ctx)
	})
	r.require(limit+10*time.Second, "a call ends at its deadline", func() bool { return len(result) > 0 })
	if len(result) == 0 {
		return errors.New("the run has failed")
	}
	return <-result
}

// slowLeadersDisk checks that writes go on. The leader hands over, unless all others have done so recently.
func (r *lossRun) slowLeadersDisk(leader *machine) {
	if leader.disk == nil {
		r.crashLeader(leader)
		return
	}
	r.note("each write of %s takes 400 ms", leader)
	leader.disk.delay(400 * time.Millisecond)
	r.writesGoOn("with a slow disk")
	r.within(6*time.Second, func() bool { return r.leading() != leader })
	leader.disk.delay(0)
}

// hangLeadersDisk checks that the others take over (I32). The leader may exit.
func (r *lossRun) hangLeadersDisk(leader *machine) {
	if leader.disk == nil {
		r.crashLeader(leader)
		return
	}
	r.note("the disk of %s hangs", leader)
	r.unwatch(leader)
	r.paused.Store(false)
	resume := leader.disk.hang()
	r.within(20*time.Second, func() bool { return leader.node.Status().Writing > 0 })
	r.within(r.late.remaining()+5*time.Second, func() bool { return leader.exit() != nil || r.leading() != leader })
	if leader.exit() != nil {
		r.net.Down(leader.ip)
	}
	r.awaitSuccessor(leader)
	r.net.Down(leader.ip)
	r.die(leader)
	resume()
	r.powerOff(leader)
	r.begin(leader)
}

func (r *lossRun) cutAllPower(*machine) {
	all := slices.Clone(r.machines)
	r.powerOff(all...)
	r.random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, m := range all {
		r.begin(m)
	}
}
