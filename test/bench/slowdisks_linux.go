package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/test/faults"
)

// slowRoundWithin limits one round on slow disks.
const slowRoundWithin = 3 * time.Minute

// slowDisks delays each fsync of all nodes, in turns with etcd.
func slowDisks(ctx context.Context, b *bench) error {
	etcd, err := exec.LookPath(etcdProgram)
	if err != nil {
		return err
	}
	return b.withSites(ctx, []siteSpec{{thisBuild, b.program, 1, 1}}, func(sites []*site) error {
		peer, err := startEtcd(ctx, etcd, b.scratch)
		if err != nil {
			return err
		}
		defer peer.stop()
		peer.patience = time.Second
		for _, fsync := range []time.Duration{50 * time.Millisecond, 120 * time.Millisecond, 250 * time.Millisecond} {
			if err := b.slowBeside(ctx, sites[0], peer, fsync); err != nil {
				return fmt.Errorf("%s per fsync: %w", fsync, err)
			}
		}
		return nil
	})
}

// slowTimes has the milliseconds of each round. A failover lasts from the kill until the next accepted write.
type slowTimes struct{ write, deployment, failover []float64 }

func (b *bench) slowBeside(ctx context.Context, s *site, peer *etcdCluster, fsync time.Duration) error {
	var own, others slowTimes
	for range b.rounds {
		err := b.whileSlow(ctx, s.cluster.pids(), fsync, func(ctx context.Context) error { return own.ofSite(ctx, s) })
		if err != nil {
			return err
		}
		err = b.whileSlow(ctx, peer.pids(), fsync, func(ctx context.Context) error { return others.ofEtcd(ctx, peer) })
		if err != nil {
			return err
		}
	}
	name := fmt.Sprint("slowdisks/", fsync)
	b.add(name+"/write/honua", "ms", goal{}, own.write...)
	b.add(name+"/write/etcd", "ms", goal{}, others.write...)
	b.add(name+"/deployment/honua", "ms", goal{}, own.deployment...)
	b.add(name+"/failover/honua", "ms", always(15_000), own.failover...)
	b.add(name+"/failover/etcd", "ms", goal{}, others.failover...)
	return nil
}

func (b *bench) whileSlow(ctx context.Context, pids []int, fsync time.Duration, run func(context.Context) error) error {
	if len(pids) == 0 {
		ctx, cancel := context.WithTimeout(ctx, slowRoundWithin)
		defer cancel()
		return run(ctx)
	}
	injection, err := faults.Inject(pids[0], faults.HangSync("", fsync), b.scratch)
	if err != nil {
		return err
	}
	err = b.whileSlow(ctx, pids[1:], fsync, run)
	return errors.Join(err, injection.Stop())
}

func (t *slowTimes) ofSite(ctx context.Context, s *site) error {
	leader, err := s.cluster.leader(ctx)
	if err != nil {
		return err
	}
	all, err := s.cluster.client(slices.Index(s.cluster.nodes, leader))
	if err != nil {
		return err
	}
	defer all.Close()
	begun := time.Now()
	if err := write(ctx, all, "development", 0); err != nil {
		return err
	}
	t.write = append(t.write, milliseconds(time.Since(begun)))
	if err := write(ctx, all, "development", 1); err != nil { // ends the pause
		return err
	}
	cost, err := s.push(ctx, addRow, false)
	if err != nil {
		return err
	}
	t.deployment = append(t.deployment, cost.latency)
	took, err := loseLeader(ctx, s.cluster, 0, syscall.SIGKILL)
	t.failover = append(t.failover, milliseconds(took))
	return err
}

func (t *slowTimes) ofEtcd(ctx context.Context, c *etcdCluster) error {
	leader, err := c.leader(ctx)
	if err != nil {
		return err
	}
	begun := time.Now()
	if err := put(ctx, leader.conn, 0); err != nil {
		return err
	}
	t.write = append(t.write, milliseconds(time.Since(begun)))
	took, err := c.loseLeader(ctx, syscall.SIGKILL)
	t.failover = append(t.failover, took)
	return err
}
