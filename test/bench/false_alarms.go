package main

import (
	"context"
	"errors"
	"net/http"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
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
	before, err := c.skippedVoters()
	if err != nil {
		return err
	}
	probing, stop := context.WithCancel(ctx)
	var probes sync.WaitGroup
	probes.Go(func() {
		for clock.Sleep(probing, probeInterval) {
			for _, n := range c.nodes {
				if !n.passesProbe(ctx) {
					a.failedProbes++
				}
			}
		}
	})
	runErr := run()
	stop()
	probes.Wait()
	after, err := c.skippedVoters()
	a.skippedVoters += float64(after - before)
	return errors.Join(runErr, err)
}

func (n *node) passesProbe(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	status, err := get(ctx, "http://"+n.http+"/health/ready")
	return err == nil && status == http.StatusOK
}

// skippedVoters returns how often the cluster's leaders have skipped a node so far.
func (c *running) skippedVoters() (int, error) {
	count := 0
	for _, n := range c.nodes {
		log, err := os.ReadFile(n.logFile)
		if err != nil {
			return 0, err
		}
		count += strings.Count(string(log), logtext.NodeSkipped)
	}
	return count, nil
}
