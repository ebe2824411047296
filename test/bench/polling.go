package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The measurements poll for themselves. The harness pauses for 25 to 250 ms between two checks, and opens a connection
// for each, which would show in the figures. It also gives up after a minute, which is too early for large files.

// readyWithin limits the wait for a node or a cluster.
const readyWithin = 5 * time.Minute

// awaitReady waits until every node is ready.
func (c *running) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	var all sync.WaitGroup
	errs := make([]error, len(c.Nodes))
	for i, n := range c.Nodes {
		all.Go(func() { errs[i] = awaitReady(ctx, n) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// awaitHealthy waits until the leader reports that every node is healthy.
func (c *running) awaitHealthy(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	all, err := c.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	for {
		status, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
		if err == nil && healthy(status, len(c.Nodes)) {
			return nil
		}
		if !clock.Sleep(ctx, 20*time.Millisecond) {
			return fmt.Errorf("the cluster is not healthy: %v, %w", status, err)
		}
	}
}

func healthy(status *pb.GetStatusResponse, nodes int) bool {
	if !status.GetHasQuorum() || len(status.GetServers()) != nodes {
		return false
	}
	for _, s := range status.GetServers() {
		if !s.GetHealthy() {
			return false
		}
	}
	return true
}

// leader waits until there is a leader, and returns its node.
func (c *running) leader(ctx context.Context) (*harness.Node, error) {
	all, err := c.client(0)
	if err != nil {
		return nil, err
	}
	defer all.Close()
	for {
		status, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
		if err != nil {
			return nil, err
		}
		for _, n := range c.Nodes {
			if n.ID == status.GetLeaderId() {
				return n, nil
			}
		}
		if !clock.Sleep(ctx, 20*time.Millisecond) {
			return nil, fmt.Errorf("the leader is %q: %w", status.GetLeaderId(), ctx.Err())
		}
	}
}

// awaitReady waits until the node is ready.
func awaitReady(ctx context.Context, n *harness.Node) error {
	for {
		status, err := get(ctx, "http://"+n.HTTP+"/health/ready")
		if err == nil && status == http.StatusOK {
			return nil
		}
		if !n.Running() {
			return fmt.Errorf("%s has exited\n%s", n.ID, logTail(n))
		}
		if !clock.Sleep(ctx, 2*time.Millisecond) {
			return fmt.Errorf("%s is not ready: status %d, %w\n%s", n.ID, status, errors.Join(err, ctx.Err()), logTail(n))
		}
	}
}

// awaitServed waits until the node serves a path.
func awaitServed(ctx context.Context, n *harness.Node, path string) error {
	return awaitStatus(ctx, n, path, http.StatusOK)
}

// awaitStatus waits until the node answers a path with a status code.
func awaitStatus(ctx context.Context, n *harness.Node, path string, want int) error {
	for {
		status, err := get(ctx, "http://"+n.HTTP+path)
		if err == nil && status == want {
			return nil
		}
		if !clock.Sleep(ctx, time.Millisecond) {
			return fmt.Errorf("%s answers %s with %d, not %d: %w", n.ID, path, status, want, errors.Join(err, ctx.Err()))
		}
	}
}

// get returns the status of a request whose body does not matter.
func get(ctx context.Context, url string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, drain(response.Body)
}

func drain(body io.ReadCloser) error {
	_, err := io.Copy(io.Discard, body)
	return errors.Join(err, body.Close())
}

// logTail returns the end of a node's log, for an error message.
func logTail(n *harness.Node) string {
	const limit = 2000
	log := n.Log()
	return log[max(0, len(log)-limit):]
}
