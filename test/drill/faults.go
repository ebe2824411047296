//go:build unix

package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// causeTimeout is how long the drill waits for the cause of a change of leader, before it prints "unknown".
const causeTimeout = 2 * time.Second

// killLeader kills the leader at a step of a deployment, and restarts it after the others have deployed without it.
func (d *drill) killLeader(ctx context.Context, at step) {
	leader := d.cluster.Leader()
	term := d.cluster.Term()
	d.awaitStep(ctx, at)
	d.readers.exclude(leader)
	leader.Kill()
	d.event("kill -9 %s, the leader, %s", leader.ID, at)
	d.awaitSuccessor(ctx, leader, term)
	d.letWork(ctx)

	leader.Start()
	d.awaitReturn(leader, "was restarted")
	d.letWork(ctx)
}

// freezeLeader is like killLeader, but the process keeps its connections, and still takes itself for the leader when it resumes.
func (d *drill) freezeLeader(ctx context.Context, at step) {
	leader := d.cluster.Leader()
	term := d.cluster.Term()
	d.awaitStep(ctx, at)
	d.readers.exclude(leader)
	resume := sync.OnceFunc(d.cluster.Freeze(leader))
	defer resume()
	d.event("kill -STOP %s, the leader, %s", leader.ID, at)
	d.awaitSuccessor(ctx, leader, term)
	d.letWork(ctx)

	resume()
	d.awaitReturn(leader, "was resumed")
	d.letWork(ctx)
}

// rollingRestart restarts all nodes with the command that operators use.
func (d *drill) rollingRestart(ctx context.Context) {
	d.event("honua cluster rolling-restart")
	d.cluster.RollingRestart(func(n *harness.Node) {
		leader := d.cluster.Leader()
		term := d.cluster.Term()
		d.readers.exclude(n)
		n.Stop()
		if n == leader {
			d.awaitSuccessor(ctx, leader, term)
		}
		n.Start()
		d.awaitReturn(n, "was restarted")
	})
	d.letWork(ctx)
}

// awaitSuccessor prints the change of leader that follows a term, as another node saw it.
func (d *drill) awaitSuccessor(ctx context.Context, old *harness.Node, term uint64) {
	witness := d.cluster.Others(old)[0]
	var change *pb.LeaderChange
	err := harness.Await(ctx, harness.StartWithin, func() error {
		status, err := witness.Status(ctx)
		if err != nil {
			return err
		}
		changes := status.GetLeaderChanges()
		if len(changes) == 0 || changes[0].GetTerm() <= term {
			return fmt.Errorf("%s knows no leader after term %d", witness.ID, term)
		}
		change = changes[0]
		if change.GetCause() == string(leaderchange.Unknown) && time.Since(change.GetTime().AsTime()) < causeTimeout {
			return fmt.Errorf("%s does not know why term %d ended", witness.ID, term)
		}
		return nil
	})
	if err != nil {
		d.t.Fatal(err)
	}
	d.event("  %s leads in term %d, after %d ms without a leader (%s)",
		change.GetNewLeaderId(), change.GetTerm(), change.GetLeaderless().AsDuration().Milliseconds(), change.GetCause())
}

// awaitReturn waits until a node is ready, and expects its reads to succeed again.
func (d *drill) awaitReturn(n *harness.Node, how string) {
	n.AwaitReady()
	d.readers.include(n)
	d.event("  %s %s, and is ready", n.ID, how)
}
