package main

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

const (
	// probeInterval is the time between two probes of a node.
	probeInterval = 100 * time.Millisecond
	// probeTimeout is Kubernetes' default timeout for a probe.
	probeTimeout = time.Second
)

// falseAlarms counts how often a node that was only slow was treated as faulty (I33).
type falseAlarms struct{ failedProbes, skippedVoters float64 }

func (b *bench) addFalseAlarms(name string, alarms falseAlarms) {
	b.add(name+"/failed-probes", "requests", never(), alarms.failedProbes)
	b.add(name+"/skipped-voters", "voters", never(), alarms.skippedVoters)
}

// countDuring adds the false alarms that a cluster raises while run is running.
func (a *falseAlarms) countDuring(ctx context.Context, c *running, run func() error) error {
	before := skippedVoters(c.Nodes)
	probing, stop := context.WithCancel(ctx)
	var probes sync.WaitGroup
	probes.Go(func() {
		for clock.Sleep(probing, probeInterval) {
			for _, n := range c.Nodes {
				if !passesProbe(ctx, n) {
					a.failedProbes++
				}
			}
		}
	})
	err := run()
	stop()
	probes.Wait()
	a.skippedVoters += float64(skippedVoters(c.Nodes) - before)
	return err
}

func passesProbe(ctx context.Context, n *harness.Node) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	status, err := get(ctx, "http://"+n.HTTP+"/health/ready")
	return err == nil && status == http.StatusOK
}

// skippedVoters returns how often these nodes have skipped a voter so far, as leaders.
func skippedVoters(nodes []*harness.Node) (count int) {
	for _, n := range nodes {
		count += strings.Count(n.Log(), logtext.NodeSkipped)
	}
	return count
}
