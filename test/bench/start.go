package main

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// startToReady times nodes from the start of their processes until they are ready, in turns with the last release.
func startToReady(ctx context.Context, b *bench) error {
	own, err := b.small(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	old, err := b.smallRelease(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	clusters := [2]*running{own, old}
	for _, restart := range []struct {
		name  string
		nodes func(*running) []*harness.Node
	}{
		{"follower", func(c *running) []*harness.Node { return c.Others(c.Leader())[:1] }},
		{"all-nodes", func(c *running) []*harness.Node { return c.Nodes }},
	} {
		times, err := b.alternate(func(side int) (float64, error) {
			return clusters[side].restartToReady(ctx, restart.nodes(clusters[side]))
		})
		if err != nil {
			return err
		}
		b.addRatio("start/"+restart.name, "ms", [2]string{thisBuild, lastRelease}, times, atMost(noWorse))
	}
	return nil
}

// restartToReady stops some nodes, and returns the milliseconds from their start until the cluster is ready. It leaves the
// cluster healthy.
func (c *running) restartToReady(ctx context.Context, nodes []*harness.Node) (float64, error) {
	stopNodes(nodes...)
	begun := time.Now()
	for _, n := range nodes {
		n.Start()
	}
	if err := c.awaitReady(ctx); err != nil {
		return 0, err
	}
	took := milliseconds(time.Since(begun))
	return took, c.awaitHealthy(ctx)
}
