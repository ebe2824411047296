//go:build unix

package main

import (
	"context"
	"fmt"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	environment = "production"
	// interval is how long the cluster is left alone after each fault and after each recovery.
	interval = 4 * time.Second
)

// drill is one run. Its methods stop the run with t.Fatal if the cluster does not recover.
type drill struct {
	t       testing.TB
	out     io.Writer
	started time.Time
	cluster *harness.Cluster
	team    *team
	readers *readers
}

func newDrill(t testing.TB, out io.Writer) *drill {
	started := time.Now()
	cluster := harness.Start(t, harness.Options{
		Environments: []string{environment},
		Policies: map[string]harness.Section{
			environment: {"RequiresApproval": true, "MinimumApprovers": len(approvers)},
		},
		Unready: true, // until the first commit is approved
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["GitOps"].(harness.Section)["HistoryLimit"] = 10_000 // the checks need every deployment
		},
	})
	return &drill{t: t, out: out, started: started, cluster: cluster, team: newTeam(cluster), readers: newReaders()}
}

func (d *drill) run(ctx context.Context) {
	if err := d.team.deploy(ctx, d.cluster.Repo.Commits()[0]); err != nil {
		d.t.Fatal(err)
	}
	d.cluster.AwaitReady()
	d.event("%d nodes are up, and %s leads; readers, commits and gRPC approvals start",
		len(d.cluster.Nodes), d.cluster.Leader().ID)

	// The counts are also wanted after a failure, because they may explain it.
	if err := harness.Protect(func() { d.injectFaultsUnderLoad(ctx) }); err != nil {
		d.t.Error(err)
	}
	if ctx.Err() == nil {
		d.report(ctx)
	}
}

func (d *drill) injectFaultsUnderLoad(ctx context.Context) {
	var load sync.WaitGroup
	defer load.Wait()
	working, stop := context.WithCancel(ctx)
	defer stop()
	for _, n := range d.cluster.Nodes {
		load.Go(func() { d.readers.read(working, n) })
	}
	load.Go(func() {
		defer stop()
		for working.Err() == nil {
			// With ctx instead of working, the last commit is deployed completely.
			if err := d.team.commitAndDeploy(ctx); err != nil {
				d.t.Error(err)
				return
			}
		}
	})

	d.letWork(working)
	d.killLeader(working, afterCommit)
	d.killLeader(working, betweenApprovals)
	d.killLeader(working, afterApprovals)
	d.freezeLeader(working, betweenApprovals)
	d.rollingRestart(working)
}

// letWork waits for one interval, and then until the team has made progress.
func (d *drill) letWork(ctx context.Context) {
	harness.Pause(ctx, interval)
	d.awaitStep(ctx, afterActivation)
}

// awaitStep waits until the team next reaches a step.
func (d *drill) awaitStep(ctx context.Context, want step) {
	for {
		select {
		case <-ctx.Done():
			d.t.Fatal("the remaining faults were skipped")
		case got := <-d.team.steps:
			if got == want {
				return
			}
		}
	}
}

// event prints a line with the time since the start.
func (d *drill) event(format string, args ...any) {
	fmt.Fprintf(d.out, "%5.1fs  %s\n", time.Since(d.started).Seconds(), fmt.Sprintf(format, args...))
}
