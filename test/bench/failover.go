package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// settleLeast and settleMost limit the time for which a healthy cluster is left alone before its leader is killed. The
	// time is random, so that the kill can happen at any point between two heartbeats.
	settleLeast = 300 * time.Millisecond
	settleMost  = 600 * time.Millisecond
	writeWithin = 20 * time.Second
	// silentLeaderRatio is the goal for replacing a frozen or partitioned leader, as a multiple of etcd's time.
	silentLeaderRatio = 1.15
)

// leaderFault is a way in which a cluster loses its leader.
type leaderFault struct {
	// inject starts the fault, and does not wait for its effect.
	inject func(leader *harness.Node) error
	// remove, if set, is called once the leader's process has exited.
	remove func() error
	// silent means that clients get no error from the leader.
	silent bool
}

func killed() leaderFault {
	return leaderFault{inject: func(n *harness.Node) error { return n.Signal(syscall.SIGKILL) }}
}

func frozen() leaderFault {
	return leaderFault{inject: func(n *harness.Node) error { return n.Signal(syscall.SIGSTOP) }, silent: true}
}

// timeWrite measures from the fault until write returns. Afterwards it kills the leader, and starts it again.
func (f leaderFault) timeWrite(ctx context.Context, leader *harness.Node, write func(context.Context) error) (time.Duration, error) {
	clock.Sleep(ctx, settleLeast+rand.N(settleMost-settleLeast))
	begun := time.Now()
	if err := f.inject(leader); err != nil {
		return 0, err
	}
	err := write(ctx)
	took := time.Since(begun)
	leader.Kill()
	if err != nil {
		return 0, fmt.Errorf("write after the fault: %w", err)
	}
	if f.remove != nil {
		if err := f.remove(); err != nil {
			return 0, err
		}
	}
	leader.Start()
	return took, nil
}

// loseLeader measures from a fault of the leader until a client gets its next write accepted. The client knows all nodes,
// and begins with another one in each round. It never begins with a silent leader, which would only measure the
// client's timeout.
func loseLeader(ctx context.Context, cluster *running, round int, fault leaderFault) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, writeWithin+readyWithin)
	defer cancel()
	leader, err := cluster.leader(ctx)
	if err != nil {
		return 0, err
	}
	first := round
	if fault.silent {
		first = slices.Index(cluster.Nodes, leader) + 1
	}
	all, err := cluster.client(first)
	if err != nil {
		return 0, err
	}
	defer all.Close()
	if err := write(ctx, all, "development", round); err != nil {
		return 0, err
	}
	took, err := fault.timeWrite(ctx, leader, func(ctx context.Context) error { return write(ctx, all, "development", round+1) })
	if err != nil {
		return 0, err
	}
	return took, errors.Join(awaitReady(ctx, leader), cluster.awaitHealthy(ctx))
}

// write makes a small replicated change.
func write(ctx context.Context, to *client.Client, environment string, n int) error {
	if n%2 == 0 {
		_, err := to.Environments().PauseEnvironment(ctx, &pb.PauseEnvironmentRequest{Environment: environment, Reason: reason})
		return err
	}
	_, err := to.Environments().ResumeEnvironment(ctx, &pb.ResumeEnvironmentRequest{Environment: environment, Reason: reason})
	return err
}

// killAndAttribute kills the leader, and reports whether a single election by the fast path replaced it.
func killAndAttribute(ctx context.Context, cluster *running, round int) (ms float64, byFastPath bool, err error) {
	leader, err := cluster.leader(ctx)
	if err != nil {
		return 0, false, err
	}
	survivors := slices.DeleteFunc(slices.Clone(cluster.Nodes), func(n *harness.Node) bool { return n == leader })
	fastBefore, termBefore, err := elections(ctx, survivors)
	if err != nil {
		return 0, false, err
	}
	took, err := loseLeader(ctx, cluster, round, killed())
	if err != nil {
		return 0, false, err
	}
	fast, term, err := elections(ctx, survivors)
	return milliseconds(took), fast == fastBefore+1 && term == termBefore+1, err
}

// elections returns the number of elections that some nodes started by the fast path, and their highest term.
func elections(ctx context.Context, nodes []*harness.Node) (fast, term float64, err error) {
	for _, n := range nodes {
		page, err := harness.Get(ctx, "http://"+n.HTTP+"/metrics")
		if err != nil {
			return 0, 0, err
		}
		ownFast, fastErr := harness.ParseMetric(page.Body, "honua_raft_fast_failovers_total")
		ownTerm, termErr := harness.ParseMetric(page.Body, "honua_raft_term")
		if err := errors.Join(fastErr, termErr); err != nil {
			return 0, 0, err
		}
		fast += ownFast
		term = max(term, ownTerm)
	}
	return fast, term, nil
}

// loseLeader returns the milliseconds from a fault of etcd's leader until the next accepted write.
func (c *etcdCluster) loseLeader(ctx context.Context, fault leaderFault) (float64, error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return 0, err
	}
	took, err := fault.timeWrite(ctx, leader.Node, c.write)
	if err != nil {
		return 0, err
	}
	for !leader.responds(ctx) {
		if !clock.Sleep(ctx, 10*time.Millisecond) {
			return 0, ctx.Err()
		}
	}
	clock.Sleep(ctx, time.Second) // it follows the new leader within a heartbeat
	return milliseconds(took), nil
}
