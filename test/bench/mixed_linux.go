package main

import (
	"context"
	"errors"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// mixedReleases counts elections during an upgrade: under a leader of this build whose followers both run the last
// release, and the other way round.
func mixedReleases(ctx context.Context, b *bench) error {
	cluster, err := b.smallRelease(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer cluster.stop()
	all, err := cluster.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	for _, step := range []struct {
		name             string
		upgraded, leader *harness.Node
	}{
		{thisBuild, cluster.Nodes[0], cluster.Nodes[0]},
		{lastRelease, cluster.Nodes[1], cluster.Nodes[2]},
	} {
		stopNodes(step.upgraded)
		step.upgraded.Use(b.program)
		step.upgraded.Start()
		if err := errors.Join(cluster.awaitReady(ctx), cluster.awaitHealthy(ctx)); err != nil {
			return err
		}
		if _, err := all.Cluster().TransferLeadership(ctx, &pb.TransferLeadershipRequest{Id: step.leader.ID}); err != nil {
			return err
		}
		var changes []float64
		for range b.rounds {
			count, err := leaderChanges(ctx, cluster.leaderAndTerm, cluster.writeOnce)
			if err != nil {
				return err
			}
			changes = append(changes, float64(count))
		}
		if leader, err := cluster.leader(ctx); err != nil || leader != step.leader {
			return errors.Join(errors.New("the leadership did not stay with "+step.name), err)
		}
		b.add("mixed/led-by-"+step.name, "leader-changes", never(), changes...)
	}
	return nil
}
