package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// shortPause is the longest pause that must cause no election (I33).
const shortPause = 700 * time.Millisecond

// shortPauses counts the elections after pauses of the leader, both followers and all nodes. Each case has a cluster of
// its own, and all run at the same time.
func shortPauses(ctx context.Context, b *bench) error {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return err
	}
	type trial struct {
		name              string
		build             bench
		leader, followers bool
		goal              goal
		elections         float64
		alarms            falseAlarms
	}
	trials := []*trial{
		{name: "leader/" + thisBuild, build: *b, leader: true, goal: never()},
		{name: "followers/" + thisBuild, build: *b, followers: true, goal: never()},
		{name: "all/" + thisBuild, build: *b, leader: true, followers: true, goal: never()},
		{name: "leader/" + lastRelease, build: *earlier, leader: true},
	}
	var group errgroup.Group
	for _, t := range trials {
		cluster, err := t.build.small(ctx, defaultPollSeconds)
		if err != nil {
			return errors.Join(err, group.Wait())
		}
		defer cluster.stop() //nolint:revive // all clusters run until the measurement ends
		pause := func() (err error) {
			t.elections, err = cluster.pauseRepeatedly(ctx, b.rounds, t.leader, t.followers)
			return err
		}
		group.Go(func() error { return t.alarms.countDuring(ctx, cluster, pause) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	for _, t := range trials {
		b.add("pauses/"+t.name, "elections", t.goal, t.elections)
		if t.build.program == b.program {
			b.addFalseAlarms("pauses/"+t.name, t.alarms)
		}
	}
	return nil
}

// pauseRepeatedly returns by how much the term has grown.
func (c *running) pauseRepeatedly(ctx context.Context, rounds int, pauseLeader, pauseFollowers bool) (float64, error) {
	_, before, err := elections(ctx, c.Nodes)
	if err != nil {
		return 0, err
	}
	for range rounds {
		leader, err := c.leader(ctx)
		if err != nil {
			return 0, err
		}
		paused := slices.DeleteFunc(slices.Clone(c.Nodes), func(n *harness.Node) bool {
			if n == leader {
				return !pauseLeader
			}
			return !pauseFollowers
		})
		clock.Sleep(ctx, rand.N(settleMost)) // to any point between two heartbeats
		err = signalAll(paused, syscall.SIGSTOP)
		clock.Sleep(ctx, shortPause)
		if err := errors.Join(err, signalAll(paused, syscall.SIGCONT)); err != nil {
			return 0, err
		}
		clock.Sleep(ctx, settleMost)
		if err := c.writeOnce(ctx); err != nil { // waits for the election if the leader has stepped down
			return 0, err
		}
	}
	_, after, err := elections(ctx, c.Nodes)
	return after - before, err
}

func signalAll(nodes []*harness.Node, signal syscall.Signal) (err error) {
	for _, n := range nodes {
		err = errors.Join(err, n.Signal(signal))
	}
	return err
}

func (c *running) writeOnce(ctx context.Context) error {
	all, err := c.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	return write(ctx, all, "development", 0)
}
