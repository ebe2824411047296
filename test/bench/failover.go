package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/git/scaffold"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// settleLeast and settleMost limit the time for which a healthy cluster is left alone before its leader is killed. The
	// time is random, so that the kill can happen at any point between two heartbeats.
	settleLeast, settleMost = 300 * time.Millisecond, 600 * time.Millisecond
	writeWithin             = 20 * time.Second
	// silentLeaderRatio is the goal for replacing a frozen or partitioned leader, as a multiple of etcd's time.
	silentLeaderRatio = 1.15
)

// small starts a cluster with the example configuration of one environment.
func (b *bench) small(ctx context.Context, pollSeconds int) (*running, func(), error) {
	return b.smallOf(ctx, pollSeconds, fileExample)
}

// smallRelease starts the same cluster as small, with the binary of a released commit.
func (b *bench) smallRelease(ctx context.Context, commit string, pollSeconds int) (*running, func(), error) {
	earlier, err := b.withRelease(commit)
	if err != nil {
		return nil, nil, err
	}
	return earlier.small(ctx, pollSeconds)
}

// withRelease returns a copy of b that runs the honua binary of the release at commit, and has its own scratch folder.
func (b *bench) withRelease(commit string) (*bench, error) {
	release, err := prepareRelease(commit)
	if err != nil {
		return nil, err
	}
	earlier := *b
	earlier.program = filepath.Join(release, "honua")
	earlier.scratch = filepath.Join(b.scratch, "release")
	return &earlier, nil
}

// smallOf does the same as small, with another example.
func (b *bench) smallOf(ctx context.Context, pollSeconds int, example func() ([]scaffold.File, error)) (*running, func(), error) {
	repo, err := newRepositoryOf(filepath.Join(b.scratch, "repository"), "development", example)
	if err != nil {
		return nil, nil, err
	}
	cluster, err := startCluster(ctx, b.program, plan{
		dir: filepath.Join(b.scratch, "cluster"), repository: repo.fileURL(),
		environments: []string{"development"}, pollSeconds: pollSeconds,
	})
	if err != nil {
		repo.close()
		return nil, nil, err
	}
	return cluster, func() { cluster.stop(); repo.close() }, nil
}

// loseLeader measures from a signal to the leader until a client gets its next write accepted. The client knows all nodes,
// and begins with another one in each round. It never begins with a leader that is frozen, which would only measure the
// client's timeout.
func loseLeader(ctx context.Context, cluster *running, round int, signal syscall.Signal) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, writeWithin+readyWithin)
	defer cancel()
	leader, err := cluster.leader(ctx)
	if err != nil {
		return 0, err
	}
	first := round
	if signal == syscall.SIGSTOP {
		first = slices.Index(cluster.nodes, leader) + 1
	}
	all, err := cluster.client(first)
	if err != nil {
		return 0, err
	}
	defer all.Close()
	if err := write(ctx, all, "development", round); err != nil {
		return 0, err
	}
	took, err := timeWithout(ctx, leader, signal, func(ctx context.Context) error { return write(ctx, all, "development", round+1) })
	if err != nil {
		return 0, err
	}
	return took, errors.Join(leader.start(), leader.awaitReady(ctx), cluster.awaitHealthy(ctx))
}

// timeWithout measures from a signal to a leader until a write returns. The leader's process has ended afterwards.
func timeWithout(ctx context.Context, leader killable, signal syscall.Signal, write func(context.Context) error) (time.Duration, error) {
	clock.Sleep(ctx, settleLeast+rand.N(settleMost-settleLeast))
	begun := time.Now()
	if err := leader.signal(signal); err != nil {
		return 0, err
	}
	err := write(ctx)
	took := time.Since(begun)
	if signal != syscall.SIGKILL {
		if err := leader.signal(syscall.SIGKILL); err != nil {
			return 0, err
		}
	}
	<-leader.Ended()
	if err != nil {
		return 0, fmt.Errorf("write after the signal: %w", err)
	}
	return took, nil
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

// killable is a running process.
type killable interface {
	signal(s syscall.Signal) error
	Ended() <-chan struct{}
}

// replaceable is a process of another cluster.
type replaceable interface {
	killable
	start() error
	// responds reports whether the process runs and responds.
	responds(ctx context.Context) bool
}

// replaceLeader measures from a signal to a leader until the next accepted write, and then starts the process again.
func replaceLeader(ctx context.Context, leader replaceable, signal syscall.Signal, write func(context.Context) error) (time.Duration, error) {
	took, err := timeWithout(ctx, leader, signal, write)
	if err != nil {
		return 0, err
	}
	if err := leader.start(); err != nil {
		return 0, err
	}
	for !leader.responds(ctx) {
		if !clock.Sleep(ctx, 10*time.Millisecond) {
			return 0, ctx.Err()
		}
	}
	clock.Sleep(ctx, time.Second) // it follows the new leader within a heartbeat
	return took, nil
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
