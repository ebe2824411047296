package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/pauses"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/faults"
)

const (
	// slowRoundWithin limits one round on slow disks.
	slowRoundWithin = 3 * time.Minute
	// slowAfterwork is the time that nodes get to write their files after an operation.
	slowAfterwork = 2 * time.Second
)

// slowDisks delays each fsync of all nodes, in turns with the last release and etcd.
func slowDisks(ctx context.Context, b *bench) error { return b.atEachLatency(ctx, b.slowBeside) }

// slowStable counts elections while all disks are slow. The three clusters run at the same time.
func slowStable(ctx context.Context, b *bench) error { return b.atEachLatency(ctx, b.stableBeside) }

// atEachLatency starts this build, the last release and etcd, and calls measure for each latency of an fsync.
func (b *bench) atEachLatency(ctx context.Context, measure func(context.Context, []*site, *etcdCluster, time.Duration) error) error {
	if _, err := exec.LookPath(etcdProgram); err != nil {
		return err
	}
	release, err := prepareRelease(released.Newest)
	if err != nil {
		return err
	}
	specs := []siteSpec{{thisBuild, b.program, 1, 1}, {lastRelease, filepath.Join(release, "honua"), 1, 1}}
	return b.withSites(ctx, specs, func(sites []*site) error {
		peer, err := b.startEtcd(ctx)
		if err != nil {
			return err
		}
		defer peer.stop()
		peer.patience = time.Second
		for _, fsync := range []time.Duration{50 * time.Millisecond, 120 * time.Millisecond, 250 * time.Millisecond} {
			if err := measure(ctx, sites, peer, fsync); err != nil {
				return fmt.Errorf("%s per fsync: %w", fsync, err)
			}
		}
		return nil
	})
}

// slowTimes has the milliseconds of each round. A deployment and a rollback last from the request until every node serves
// the version, and a failover from the kill until the next accepted write.
type slowTimes struct{ write, deployment, rollback, failover []float64 }

func (b *bench) slowBeside(ctx context.Context, sites []*site, peer *etcdCluster, fsync time.Duration) error {
	var times [2]slowTimes
	var others slowTimes
	for range b.rounds {
		for side, s := range sites {
			// Rolled-back versions count towards the ten that are retained, so each round needs its own target.
			if _, err := s.push(ctx, addRow, true); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			err := b.whileSlow(ctx, s.cluster.pids(), fsync, func(ctx context.Context) error { return times[side].ofSite(ctx, s) })
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
		err := b.whileSlow(ctx, peer.pids(), fsync, func(ctx context.Context) error { return others.ofEtcd(ctx, peer) })
		if err != nil {
			return err
		}
	}
	name := fmt.Sprint("slowdisks/", fsync)
	sides := [2]string{thisBuild, lastRelease}
	own := times[0]
	old := times[1]
	b.addRatio(name+"/write", "ms", sides, [2][]float64{own.write, old.write}, goal{})
	b.add(name+"/write/etcd", "ms", goal{}, others.write...)
	b.addRatio(name+"/deployment", "ms", sides, [2][]float64{own.deployment, old.deployment}, atMost(noWorse))
	b.addRatio(name+"/rollback", "ms", sides, [2][]float64{own.rollback, old.rollback}, atMost(noWorse))
	b.addRatio(name+"/failover", "ms", sides, [2][]float64{own.failover, old.failover}, atMost(1.2))
	b.add(name+"/failover/slowest", "ms", always(15_000).asPromised(), slices.Max(own.failover))
	b.add(name+"/failover/etcd", "ms", goal{}, others.failover...)
	return nil
}

func (b *bench) stableBeside(ctx context.Context, sites []*site, peer *etcdCluster, fsync time.Duration) error {
	names := []string{thisBuild, lastRelease, etcdProgram}
	leaders := []func(context.Context) (string, error){sites[0].cluster.leaderAndTerm, sites[1].cluster.leaderAndTerm, peer.leaderPID}
	writers := []func(context.Context) error{sites[0].cluster.writeOnce, sites[1].cluster.writeOnce, peer.write}
	changes := make([]float64, len(names))
	pids := slices.Concat(sites[0].cluster.pids(), sites[1].cluster.pids(), peer.pids())
	var own pauses.Monitor
	var monitor errgroup.Group
	monitoring, stop := context.WithCancel(ctx)
	monitor.Go(func() error { return own.Run(monitoring) })
	defer func() {
		stop()
		_ = monitor.Wait() // it cannot fail
	}()
	writeForAMinute := func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		for side := range names {
			group.Go(func() error {
				count, err := leaderChanges(ctx, leaders[side], writers[side])
				changes[side] += float64(count)
				return err
			})
		}
		return group.Wait()
	}
	var alarms falseAlarms
	err := alarms.countDuring(ctx, sites[0].cluster, func() error {
		for range b.rounds {
			if err := b.whileSlow(ctx, pids, fsync, writeForAMinute); err != nil {
				return err
			}
		}
		return b.whileSlow(ctx, sites[0].cluster.pids(), fsync, sites[0].resumeAndOperate)
	})
	if err != nil {
		return err
	}
	b.addFalseAlarms(fmt.Sprint("slowstable/", fsync), alarms)
	goals := []goal{never(), {}, {}}
	for side, name := range names {
		b.add(fmt.Sprint("slowstable/", fsync, "/", name), "leader-changes", goals[side], changes[side])
	}
	if changes[0] > 0 {
		return sites[0].cluster.printLeaderChanges(ctx, &own)
	}
	return nil
}

// resumeAndOperate ends the pause that writeOnce began. Then it deploys and rolls back, which could skip a voter.
func (s *site) resumeAndOperate(ctx context.Context) error {
	all, err := s.cluster.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	if err := write(ctx, all, "development", 1); err != nil {
		return err
	}
	var times slowTimes
	return times.deployAndRollBack(ctx, s, all)
}

// leaderChanges writes about once a second for a minute, and counts how often the leader is another one afterwards.
func leaderChanges(ctx context.Context, leader func(context.Context) (string, error), write func(context.Context) error) (int, error) {
	last, err := leader(ctx)
	changes := 0
	for start := time.Now(); err == nil && time.Since(start) < time.Minute; clock.Sleep(ctx, time.Second) {
		if err := write(ctx); err != nil {
			return 0, err
		}
		var now string
		now, err = leader(ctx)
		if now != last {
			changes++
		}
		last = now
	}
	return changes, err
}

func (c *running) leaderAndTerm(ctx context.Context) (string, error) {
	all, err := c.client(0)
	if err != nil {
		return "", err
	}
	defer all.Close()
	status, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE})
	return fmt.Sprint(status.GetLeaderId(), "/", status.GetTerm()), err
}

// printLeaderChanges prints the causes that the cluster knows, and the longest pause of this process, which shows whether
// the whole machine stood still.
func (c *running) printLeaderChanges(ctx context.Context, own *pauses.Monitor) error {
	all, err := c.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	status, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	for _, change := range status.GetLeaderChanges() {
		fmt.Fprintf(os.Stderr, "  term %d: %s: %s\n", change.GetTerm(), change.GetCause(), change.GetDescription())
	}
	fmt.Fprintf(os.Stderr, "  the longest pause of the benchmark itself: %s\n", own.Longest())
	return err
}

func (c *etcdCluster) leaderPID(ctx context.Context) (string, error) {
	leader, err := c.leader(ctx)
	if err != nil {
		return "", err
	}
	return strconv.Itoa(leader.PID()), nil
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
	all, err := s.cluster.client(slices.Index(s.cluster.Nodes, leader))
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
	if err := t.deployAndRollBack(ctx, s, all); err != nil {
		return err
	}
	took, err := loseLeader(ctx, s.cluster, 0, killed())
	t.failover = append(t.failover, milliseconds(took))
	return err
}

// deployAndRollBack begins each measurement on a cluster that has nothing left to write.
func (t *slowTimes) deployAndRollBack(ctx context.Context, s *site, all *client.Client) error {
	var added string
	clock.Sleep(ctx, slowAfterwork)
	cost, err := s.push(ctx, func(s *site) string {
		added = addRow(s)
		return added
	}, true)
	if err != nil {
		return err
	}
	t.deployment = append(t.deployment, cost.latency)
	if err := awaitNoOperation(ctx, all); err != nil {
		return err
	}
	begun := time.Now()
	_, err = all.Deployments().RollbackDeployment(ctx, &pb.RollbackDeploymentRequest{Environment: "development", Reason: reason, Actor: "bench"})
	if err != nil {
		return err
	}
	for _, n := range s.cluster.Nodes {
		if err := awaitStatus(ctx, n, added, http.StatusNotFound); err != nil {
			return err
		}
	}
	t.rollback = append(t.rollback, milliseconds(time.Since(begun)))
	return awaitNoOperation(ctx, all)
}

func awaitNoOperation(ctx context.Context, all *client.Client) error {
	for {
		answer, err := all.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: "development"})
		if err != nil {
			return err
		}
		if answer.GetEnvironment().GetOperation() == nil {
			clock.Sleep(ctx, slowAfterwork)
			return nil
		}
		clock.Sleep(ctx, 100*time.Millisecond)
	}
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
	took, err := c.loseLeader(ctx, killed())
	t.failover = append(t.failover, took)
	return err
}
