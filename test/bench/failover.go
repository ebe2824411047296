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
)

const (
	// settleLeast and settleMost limit the time for which a healthy cluster is left alone before its leader is killed. The
	// time is random, so that the kill can happen at any point between two heartbeats.
	settleLeast, settleMost = 300 * time.Millisecond, 600 * time.Millisecond
	writeWithin             = 20 * time.Second
)

// failover kills leaders: in each round one of a cluster, and one of processes that run only raft.
func failover(ctx context.Context, b *bench) error {
	cluster, bare, end, err := startBoth(ctx, b)
	if err != nil {
		return err
	}
	defer end()
	var honua, alone []float64
	for round := range b.rounds {
		took, err := loseLeader(ctx, cluster, round, syscall.SIGKILL)
		if err != nil {
			return err
		}
		honua = append(honua, milliseconds(took))
		took, err = killBareLeader(ctx, bare)
		if err != nil {
			return err
		}
		alone = append(alone, milliseconds(took))
	}
	b.add("failover/honua", "ms", goal{}, honua...)
	b.add("failover/bare", "ms", goal{}, alone...)
	b.add("failover/ratio-of-medians", "times", atMost(0.1), median(honua)/median(alone))
	return nil
}

func startBoth(ctx context.Context, b *bench) (*running, *bareCluster, func(), error) {
	cluster, end, err := b.small(ctx, neverSeconds)
	if err != nil {
		return nil, nil, nil, err
	}
	bare, err := startBare(ctx, b.scratch)
	if err != nil {
		end()
		return nil, nil, nil, err
	}
	return cluster, bare, func() { bare.stop(); end() }, nil
}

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

func killBareLeader(ctx context.Context, bare *bareCluster) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	if err := bare.write(ctx); err != nil {
		return 0, err
	}
	leader, err := bare.leader()
	if err != nil {
		return 0, err
	}
	return replaceLeader(ctx, leader, syscall.SIGKILL, bare.write)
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

// graceful stops leaders with SIGTERM while one client writes without a pause.
func graceful(ctx context.Context, b *bench) error {
	cluster, end, err := b.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	defer end()
	var gaps, usual []float64
	for round := range b.rounds {
		longest, typical, err := stopLeader(ctx, cluster, round)
		if err != nil {
			return err
		}
		gaps = append(gaps, milliseconds(longest))
		usual = append(usual, milliseconds(typical))
	}
	b.add("graceful/longest-gap", "ms", timeOfRelease(), gaps...)
	b.add("graceful/gap-before", "ms", goal{}, usual...)
	return nil
}

// stopLeader returns the longest time between two accepted writes: during the stop, and in the second before it.
func stopLeader(ctx context.Context, cluster *running, round int) (during, before time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, writeWithin+readyWithin)
	defer cancel()
	leader, err := cluster.leader(ctx)
	if err != nil {
		return 0, 0, err
	}
	all, err := cluster.client(round)
	if err != nil {
		return 0, 0, err
	}
	defer all.Close()
	writing, stop := context.WithCancel(ctx)
	times, failed := make(chan []time.Time, 1), make(chan error, 1)
	go func() {
		var accepted []time.Time
		for n := 0; writing.Err() == nil; n++ {
			if err := write(ctx, all, "development", n); err != nil {
				failed <- err
				break
			}
			accepted = append(accepted, time.Now())
		}
		times <- accepted
	}()
	clock.Sleep(ctx, time.Second)
	begun := time.Now()
	err = leader.signal(syscall.SIGTERM)
	<-leader.Ended()
	clock.Sleep(ctx, 500*time.Millisecond)
	stop()
	accepted := <-times
	select {
	case problem := <-failed:
		return 0, 0, problem
	default:
	}
	before, during = longestGap(accepted, func(at time.Time) bool { return at.Before(begun) }), longestGap(accepted, begun.Before)
	return during, before, errors.Join(err, leader.start(), leader.awaitReady(ctx), cluster.awaitHealthy(ctx))
}

// longestGap returns the longest time between two consecutive writes. It only looks at pairs whose second write of selects.
func longestGap(times []time.Time, of func(time.Time) bool) time.Duration {
	longest := time.Duration(0)
	for i := 1; i < len(times); i++ {
		if of(times[i]) {
			longest = max(longest, times[i].Sub(times[i-1]))
		}
	}
	return longest
}
