package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// silentLeaderRatio is the goal for replacing a frozen or partitioned leader, as a multiple of etcd's time.
	silentLeaderRatio = 1.15
	// partitionCommand is the first argument of the child process of partition.
	partitionCommand = "partition-child"
)

// leaderLoss kills leaders, in turns with 0.6.0 and etcd.
func leaderLoss(ctx context.Context, b *bench) error {
	etcd, err := exec.LookPath(etcdProgram)
	if err != nil {
		fmt.Fprintln(os.Stderr, "  there is no etcd on the PATH, so nothing is compared with it")
		return nil
	}
	cluster, end, err := b.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	defer end()
	peer, err := startEtcd(ctx, etcd, b.scratch)
	if err != nil {
		return err
	}
	defer peer.stop()
	old, endOld, err := b.smallRelease(ctx, released.Sixth, neverSeconds)
	if err != nil {
		return err
	}
	defer endOld()
	return b.killsBeside(ctx, cluster, old, peer)
}

func (b *bench) killsBeside(ctx context.Context, cluster, old *running, peer *etcdCluster) error {
	var own, earlier, others []float64
	fast := 0
	for round := range b.rounds {
		took, byFastPath, err := killAndAttribute(ctx, cluster, round)
		if err != nil {
			return err
		}
		if byFastPath {
			fast++
		}
		before, _, err := killAndAttribute(ctx, old, round)
		if err != nil {
			return err
		}
		earlier = append(earlier, before)
		other, err := peer.loseLeader(ctx, syscall.SIGKILL)
		if err != nil {
			return err
		}
		own, others = append(own, took), append(others, other)
	}
	b.add("leaderloss/kill/honua", "ms", goal{}, own...)
	b.add("leaderloss/kill/0.6.0", "ms", goal{}, earlier...)
	b.add("leaderloss/kill/ratio-to-0.6.0", "times", atMost(1.5), median(own)/median(earlier))
	b.add("leaderloss/kill/etcd", "ms", goal{}, others...)
	b.add("leaderloss/kill/percent-of-etcd", "%", atMost(5), 100*median(own)/median(others))
	b.add("leaderloss/kill/by-the-fast-path", "%", atLeast(96), 100*float64(fast)/float64(b.rounds))
	return nil
}

// killAndAttribute kills the leader, and reports whether a single election by the fast path replaced it.
func killAndAttribute(ctx context.Context, cluster *running, round int) (ms float64, byFastPath bool, err error) {
	leader, err := cluster.leader(ctx)
	if err != nil {
		return 0, false, err
	}
	survivors := slices.DeleteFunc(slices.Clone(cluster.nodes), func(n *node) bool { return n == leader })
	fastBefore, termBefore, err := elections(ctx, survivors)
	if err != nil {
		return 0, false, err
	}
	took, err := loseLeader(ctx, cluster, round, syscall.SIGKILL)
	if err != nil {
		return 0, false, err
	}
	fast, term, err := elections(ctx, survivors)
	return milliseconds(took), fast == fastBefore+1 && term == termBefore+1, err
}

// elections returns the number of elections that some nodes started by the fast path, and their highest term.
func elections(ctx context.Context, nodes []*node) (fast, term float64, err error) {
	for _, n := range nodes {
		page, err := harness.Get(ctx, "http://"+n.http+"/metrics")
		if err != nil {
			return 0, 0, err
		}
		ownFast, fastErr := harness.ParseMetric(page.Body, "honua_raft_fast_failovers_total")
		ownTerm, termErr := harness.ParseMetric(page.Body, "honua_raft_term")
		if err := errors.Join(fastErr, termErr); err != nil {
			return 0, 0, err
		}
		fast, term = fast+ownFast, max(term, ownTerm)
	}
	return fast, term, nil
}

// loseLeader returns the milliseconds from a signal to etcd's leader until the next accepted write.
func (c *etcdCluster) loseLeader(ctx context.Context, signal syscall.Signal) (float64, error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return 0, err
	}
	took, err := replaceLeader(ctx, leader, signal, c.write)
	return milliseconds(took), err
}
