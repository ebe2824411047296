package devcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// readyWithin is how long a cluster may take to become ready.
	readyWithin = 2 * time.Minute
	// askReadyEvery is the time between two questions to a node.
	askReadyEvery = 100 * time.Millisecond
)

// awaitReady waits until every node is ready, and prints when each of them is. It gives up when expired receives.
func (c *Cluster) awaitReady(ctx context.Context, expired <-chan time.Time) error {
	bounded, cancel := context.WithCancel(ctx)
	var limiter sync.WaitGroup
	defer limiter.Wait()
	defer cancel()
	limiter.Go(func() {
		select {
		case <-expired:
			cancel()
		case <-bounded.Done():
		}
	})
	began := time.Now()
	reasons := make([]string, len(c.layout.nodes))
	var waiting sync.WaitGroup
	for i, node := range c.layout.nodes {
		waiting.Go(func() {
			reasons[i] = untilReady(bounded, node)
			if reasons[i] == "" {
				c.say("%s is ready after %s", node.id, seconds(time.Since(began)))
			}
		})
	}
	waiting.Wait()
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	for i, reason := range reasons {
		if reason != "" {
			node := c.layout.nodes[i]
			return fmt.Errorf("%s is not ready after %s: %s\n%s", node.id, readyWithin, reason, logTail(node))
		}
	}
	return nil
}

// untilReady asks a node until it is ready. If the context ends first, it returns the last reason why the node is not
// ready.
func untilReady(ctx context.Context, node Node) string {
	reason := "it does not answer"
	for {
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		body, err := connection.GetHealth(attempt, nil, node.http, "ready")
		cancel()
		switch {
		case err == nil:
			return ""
		case errors.Is(err, connection.ErrUnhealthy):
			reason = notReadyReasons(body)
		case ctx.Err() == nil:
			reason = err.Error()
		}
		if !clock.Sleep(ctx, askReadyEvery) {
			return reason
		}
	}
}

func notReadyReasons(body map[string]any) string {
	var texts []string
	list, _ := body["reasons"].([]any)
	for _, reason := range list {
		if fields, ok := reason.(map[string]any); ok {
			reason = fields["message"]
		}
		texts = append(texts, fmt.Sprint(reason))
	}
	return cmp.Or(strings.Join(texts, "; "), "it says that it is not ready")
}
