package main

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// running is a cluster of the harness that follows a spec. Its nodes are killed when the measurement ends.
type running struct {
	*harness.Cluster
	spec clusterSpec
}

// newCluster prepares a cluster of b.program, and does not start it.
func (b *bench) newCluster(p clusterSpec) *running {
	return &running{spec: p, Cluster: harness.Start(b.t, harness.Options{
		Idle: true, Program: b.program, Launch: b.launch,
		Nodes: cmp.Or(p.nodes, nodeCount), Environments: p.environments, PollSeconds: p.pollSeconds,
		RepositoryOf: func(string) string { return p.repository },
		Adjust:       func(_ *harness.Node, settings section) { p.adjust(settings) },
	})}
}

// startCluster starts a new cluster, and waits until it is healthy.
func (b *bench) startCluster(ctx context.Context, p clusterSpec) (*running, error) {
	c := b.newCluster(p)
	return c, c.startHealthy(ctx)
}

// small starts a cluster with the example configuration of one environment.
func (b *bench) small(ctx context.Context, pollSeconds int) (*running, error) {
	return b.smallOf(ctx, pollSeconds, fileExample)
}

// smallRelease starts the same cluster as small, with the binary of the last release.
func (b *bench) smallRelease(ctx context.Context, pollSeconds int) (*running, error) {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return nil, err
	}
	return earlier.small(ctx, pollSeconds)
}

// smallOf does the same as small, with another example.
func (b *bench) smallOf(ctx context.Context, pollSeconds int, example func() ([]scaffold.File, error)) (*running, error) {
	repo, err := newRepositoryOf(b.t, "development", example)
	if err != nil {
		return nil, err
	}
	return b.startCluster(ctx, clusterSpec{
		repository: repo.fileURL(), environments: []string{"development"}, pollSeconds: pollSeconds,
	})
}

// startHealthy starts all nodes, and waits until they are ready and healthy.
func (c *running) startHealthy(ctx context.Context) error {
	c.start()
	if err := c.awaitReady(ctx); err != nil {
		return err
	}
	return c.awaitHealthy(ctx)
}

func (c *running) start() {
	for _, n := range c.Nodes {
		n.Start()
	}
}

func (c *running) stop() { stopNodes(c.Nodes...) }

// stopNodes stops nodes at the same time, and waits until they have exited.
func stopNodes(nodes ...*harness.Node) {
	var all sync.WaitGroup
	for _, n := range nodes {
		all.Go(func() { _ = n.End(syscall.SIGTERM) }) // a failure is in the node's log, and the process is gone either way
	}
	all.Wait()
}

func (c *running) pids() (pids []int) {
	for _, n := range c.Nodes {
		pids = append(pids, n.PID())
	}
	return pids
}

// client returns a new client of all nodes. It calls the node with the index first as long as that responds.
func (c *running) client(first int) (*client.Client, error) {
	addresses := c.Addresses()
	first %= len(addresses)
	return client.New(client.Config{Addresses: slices.Concat(addresses[first:], addresses[:first])})
}

// clusterDirectory is the folder with a node's Raft log, data files and indexes.
func clusterDirectory(n *harness.Node) string { return filepath.Join(n.Dir, "cluster") }
