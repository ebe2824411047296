//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// goesOnWithin is how soon deployments and rollbacks must work again after a fault hits the leader (I32).
	goesOnWithin = time.Minute
	// outageLasts is how long Git is down for all nodes.
	outageLasts = 5 * time.Minute
	// forEver is the strace injection option that makes a system call hang: the delay outlasts any chaos test.
	forEver = "delay_enter=1800s"
)

// disableLeader breaks something that the leader needs, such as its disk or its Git access. a.Kind selects the fault. A
// deployment and a rollback must still complete within goesOnWithin, and the leadership must not keep changing (I32).
func (d *Doer) disableLeader(ctx context.Context, a *history.Applied) (err error) {
	defer d.release(d.chooseAll(a)...)
	leader := d.Cluster.Leader()
	_, term := d.Leader()
	a.Note = "on " + leader.ID
	undo, err := d.disable(leader, a.Kind)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, undo()) }()

	serving := d.Cluster.Nodes
	if a.Kind == schedule.HungDisk {
		serving = d.Cluster.Others(leader)
	}
	bounded, cancel := context.WithTimeout(ctx, goesOnWithin)
	defer cancel()
	if err := d.deployAndRollBack(bounded, serving); err != nil {
		return fmt.Errorf("I32: within %s: %w", goesOnWithin, err)
	}
	var unfit []*harness.Node
	if a.Kind == schedule.HungDisk || a.Kind == schedule.NoGit {
		unfit = []*harness.Node{leader}
	}
	if err := d.awaitLastingTerm(ctx, unfit); err != nil {
		return fmt.Errorf("I32: %w", err)
	}
	if _, now := d.Leader(); now > term+maxElections {
		return fmt.Errorf("I32: the leadership went back and forth, from term %d to %d", term, now)
	}
	if a.Kind != schedule.HungDisk && !leader.Running() {
		return fmt.Errorf("I32: %s has exited", leader.ID)
	}
	return nil
}

func (d *Doer) disable(n *harness.Node, kind schedule.Kind) (undo func() error, err error) {
	fault := faults.Fault{Calls: "write", Path: n.LogFile(), Effect: forEver}
	switch kind {
	case schedule.NoGit:
		d.refuseGit(n)
		return func() error { d.Git.Reset(); return nil }, nil
	case schedule.ClosedLog:
		fault.Effect = "error=EPIPE:signal=PIPE"
	case schedule.HungDisk:
		fault.Calls = "write,pwrite64,ftruncate,fsync,fdatasync"
		fault.MorePaths = filesOf(n)
	}
	injection, err := faults.Inject(n.PID(), fault, n.Dir)
	if err != nil {
		return nil, err
	}
	return func() error {
		err := injection.Stop()
		if kind == schedule.HungDisk { // the node may be about to exit anyway
			n.Kill()
		}
		if !n.Running() {
			n.Start()
		}
		return err
	}, nil
}

// filesOf returns the paths on which system calls must hang to simulate a hung disk: all directories of a node, and the
// files directly in its data directory. Files that the node creates later need not be listed: the node calls fsync on
// the directory of each new file, and hangs there.
func filesOf(n *harness.Node) (paths []string) {
	_ = filepath.WalkDir(n.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return nil //nolint:nilerr // the node has just deleted it
		}
		if entry.IsDir() || filepath.Dir(path) == filepath.Join(n.Dir, dataDirectory) {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

// refuseGit makes the Git server refuse the credentials of the given nodes.
func (d *Doer) refuseGit(nodes ...*harness.Node) {
	hostOf := func(address string) string {
		host, _, _ := net.SplitHostPort(address)
		return host
	}
	for _, phase := range []gitserver.Phase{gitserver.Advertise, gitserver.List, gitserver.Fetch} {
		d.Git.Behave(phase, func(w http.ResponseWriter, r *http.Request, backend http.Handler, _ <-chan struct{}) {
			if slices.ContainsFunc(nodes, func(n *harness.Node) bool { return hostOf(n.HTTP) == hostOf(r.RemoteAddr) }) {
				http.Error(w, "the token has expired", http.StatusUnauthorized)
				return
			}
			backend.ServeHTTP(w, r)
		})
	}
}

// deployAndRollBack deploys a commit and rolls it back, and waits for each step to take effect on the given nodes.
func (d *Doer) deployAndRollBack(ctx context.Context, nodes []*harness.Node) error {
	before, err := awaitStatus(ctx, nodes[0], "/environments/"+d.PatientEnvironment+"/ogc/collections", http.StatusOK)
	if err != nil {
		return err
	}
	if err := d.deployTo(ctx, nodes); err != nil {
		return fmt.Errorf("no deployment: %w", err)
	}
	request := &pb.RollbackDeploymentRequest{Environment: d.PatientEnvironment, Reason: "a check of progress", Actor: "gina"}
	err = harness.Await(ctx, goesOnWithin, func() error {
		if e, err := d.Cluster.Environment(d.PatientEnvironment); err != nil || e.GetOperation() != nil {
			return fmt.Errorf("the deployment is not complete: %v, %w", e.GetOperation(), err)
		}
		return nil
	})
	if err == nil {
		_, err = d.Cluster.Client().Deployments().RollbackDeployment(ctx, request)
	}
	if err != nil {
		return fmt.Errorf("no rollback: %w", err)
	}
	return harness.Await(ctx, goesOnWithin, func() (err error) {
		for _, n := range nodes {
			err = errors.Join(err, n.Serves(d.PatientEnvironment, before.Digest()))
		}
		return err
	})
}

// outage cuts all nodes off from Git. A different leader would not help, so the leadership must not change (I32).
func (d *Doer) outage(ctx context.Context, a *history.Applied) error {
	defer d.release(d.chooseAll(a)...)
	if err := d.awaitLastingTerm(ctx, nil); err != nil {
		return err
	}
	_, term := d.Leader()
	d.refuseGit(d.Cluster.Nodes...)
	harness.Pause(ctx, outageLasts)
	during, err := d.Cluster.Environment(d.Environment)
	d.Git.Reset()
	if err != nil {
		return err
	}
	if during.GetPollError() == "" {
		return errors.New("the leader's polls did not fail")
	}
	if _, now := d.Leader(); now != term {
		return fmt.Errorf("I32: without Git on any node, the term went from %d to %d", term, now)
	}
	// Make the leader poll Git right away. Its polls failed during the outage, so it would back off for minutes.
	_, err = d.Cluster.Client().Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: d.Environment, Actor: "gina"})
	return err
}
