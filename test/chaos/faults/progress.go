//go:build linux

package faults

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	feedInterval = 2 * time.Second
	gitLatency   = 700 * time.Millisecond
	// importPause is how long a slow node's imports stand still between two instants on the CPU.
	importPause = 500 * time.Millisecond
	// Within progressWithin, minCompleted deployments have to complete, and minSkipping of them to skip a voter.
	progressWithin = 2 * time.Minute
	minCompleted   = 4
	minSkipping    = 2
)

// lag runs a busy feed beside slow Git and a slow voter. Deployments have to keep completing, and the voter has to catch up
// while the feed goes on.
func (d *Doer) lag(ctx context.Context, a *history.Applied) error {
	before, err := d.Cluster.Environment(d.Environment)
	if err != nil {
		return err
	}
	for _, phase := range []gitserver.Phase{gitserver.Advertise, gitserver.List, gitserver.Fetch} {
		d.Git.Behave(phase, gitserver.Delay(gitLatency))
	}
	defer d.Git.Reset()
	var throttler sync.WaitGroup
	defer throttler.Wait()
	throttled, release := context.WithCancel(ctx)
	defer release()
	throttler.Go(func() { d.slowDownFollower(throttled, a.Node) })

	d.Repository.CommitData()
	var seen feedProgress
	err = d.feedUntil(ctx, func() error {
		now, err := d.progressSince(before.GetActivationIndex())
		if err != nil {
			return err
		}
		if now.completed > seen.completed && now.skipping == seen.skipping { // the import slipped through
			d.Repository.CommitData()
		}
		seen = now
		a.Note = fmt.Sprintf("%d deployments completed, and %d skipped a voter", seen.completed, seen.skipping)
		if seen.completed < minCompleted || seen.skipping < minSkipping {
			return fmt.Errorf("too little progress: %s", a.Note)
		}
		return nil
	})
	if err != nil {
		return err
	}
	a.Done = true
	release()
	return d.feedUntil(ctx, func() error { return d.allReached(seen.activation) })
}

// feedProgress counts completed deployments, and how many skipped a voter. activation is the latest activation index.
type feedProgress struct {
	completed, skipping int
	activation          uint64
}

func (d *Doer) progressSince(activation uint64) (p feedProgress, err error) {
	deployments, err := d.Cluster.Deployments(d.Environment)
	for _, deployment := range deployments {
		if deployment.GetActivationIndex() <= activation || deployment.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED {
			continue
		}
		p.activation = max(p.activation, deployment.GetActivationIndex())
		p.completed++
		if slices.ContainsFunc(deployment.GetNodes(), (*pb.NodeProgress).GetLagging) {
			p.skipping++
		}
	}
	return p, err
}

// feedUntil commits a small change at each feedInterval, until check returns nil.
func (d *Doer) feedUntil(ctx context.Context, check func() error) error {
	feed := time.NewTicker(feedInterval)
	defer feed.Stop()
	return d.ApproveUntil(ctx, progressWithin, func(context.Context) error {
		now := <-feed.C
		err := check()
		if err != nil {
			d.Cluster.Repo.SetTitle(d.Environment, fmt.Sprint("Feed ", now.UnixMilli()))
		}
		return err
	})
}

// slowDownFollower throttles the children of a node, or those of the next node while it leads.
func (d *Doer) slowDownFollower(ctx context.Context, i int) {
	for ctx.Err() == nil {
		if leader, _ := d.Leader(); leader == i {
			i = (i + 1) % len(d.Cluster.Nodes)
		}
		children := d.Cluster.Nodes[i].Children()
		if len(children) == 0 {
			harness.Pause(ctx, harness.ScanInterval)
			continue
		}
		harness.Stall(ctx, children, importPause)
	}
}

func (d *Doer) allReached(activation uint64) error {
	e, err := d.Cluster.Environment(d.Environment)
	for _, served := range e.GetServedBy() {
		if served.GetAvailable() && served.GetActivationIndex() < activation {
			return fmt.Errorf("%s has not caught up with activation %d", served.GetNodeId(), activation)
		}
	}
	return err
}

// remove removes a running voter, deploys without it, and restarts it. Once it has stopped serving, it must never serve the
// earlier version again (I26).
func (d *Doer) remove(ctx context.Context, a *history.Applied) error {
	i, err := d.choose(a)
	if err != nil {
		return err
	}
	defer d.release(i)
	n := d.Cluster.Nodes[i]
	other := d.Cluster.Nodes[(i+1)%len(d.Cluster.Nodes)]
	layers := "/environments/" + d.Environment + "/ogc/collections"
	earlier, err := awaitStatus(ctx, n, layers, http.StatusOK)
	if err != nil {
		return err
	}
	if err := harness.Await(ctx, progressWithin, func() error { return d.removeMember(ctx, n.ID) }); err != nil {
		return err
	}
	for _, path := range []string{"/health/ready", layers} {
		if _, err := awaitStatus(ctx, n, path, http.StatusServiceUnavailable); err != nil {
			return fmt.Errorf("I26: after its removal: %w", err)
		}
	}
	d.Repository.CommitData()
	err = d.ApproveUntil(ctx, progressWithin, func(ctx context.Context) error {
		r, err := awaitStatus(ctx, other, layers, http.StatusOK)
		if err == nil && r.Digest() == earlier.Digest() {
			return fmt.Errorf("nothing is deployed without %s", n.ID)
		}
		return err
	})
	if err != nil {
		return err
	}
	if err := n.End(syscall.SIGTERM); err != nil {
		return fmt.Errorf("%s did not end in order: %w", n.ID, err)
	}
	n.Start()
	first, err := awaitStatus(ctx, n, layers, http.StatusOK)
	if err != nil {
		return err
	}
	if first.Digest() == earlier.Digest() {
		return fmt.Errorf("I26: after its restart, %s served the version from before its removal", n.ID)
	}
	n.AwaitVoter() // until then, the next fault could take the quorum with a single kill
	return nil
}

// removeMember can be repeated after an unknown outcome.
func (d *Doer) removeMember(ctx context.Context, id string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, err := d.Cluster.Client().Cluster().RemoveServer(ctx, &pb.RemoveServerRequest{Id: id})
	if status.Code(err) == codes.NotFound {
		return nil
	}
	return err
}

// awaitStatus returns a node's first response that has a status code.
func awaitStatus(ctx context.Context, n *harness.Node, path string, code int) (r harness.Response, err error) {
	err = harness.Await(ctx, progressWithin, func() (err error) {
		r, err = n.Get(ctx, path)
		if err == nil && r.Code != code {
			return fmt.Errorf("%s answers %s with %d, not %d", n.ID, path, r.Code, code)
		}
		return err
	})
	return r, err
}
