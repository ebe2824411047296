package leader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Review is a query about the state that is too slow for Decide, because it reads versions or the repository. The watcher of
// Branch evaluates it in the background.
type Review struct {
	Branch string

	kind        reviewKind
	environment string
	// object is the id of a deployment, or the digest of a version.
	object string
}

type reviewKind string

const (
	reviewPlan     reviewKind = "plan"
	reviewAncestry reviewKind = "ancestry"
	reviewManifest reviewKind = "manifest"
	// reviewRows is evaluated by Config.CheckRows, not by a watcher. Its object is the id of an operation.
	reviewRows reviewKind = "rows"
)

const (
	// manifestPart is the number of components in one command.
	manifestPart = 500
	// reviewBackoff is the backoff after a review that failed, because another attempt may start a fetch.
	reviewBackoff = 5 * time.Second
)

func (r Review) key() string { return string(r.kind) + "/" + r.environment + "/" + r.object }

// readFunc reads the repository.
type readFunc = func(gitsync.Request) (*gitsync.Result, error)

// Review evaluates a review, and returns the resulting commands in order. There are none if the review is obsolete.
func (w *BranchWatcher) Review(state *fsm.State, r Review, read func(gitsync.Request) (*gitsync.Result, error)) ([]*pb.Payload, error) {
	env := state.Environment(r.environment)
	d := state.Deployment(r.object)
	switch {
	case r.kind == reviewManifest:
		return manifestCommands(w.versions, state, r.environment, r.object)
	case d != nil && r.kind == reviewPlan && state.PlanStale(d):
		m, err := w.replan(state, env, d, read)
		return []*pb.Payload{{Command: &pb.Payload_ReplanDeployment{ReplanDeployment: m}}}, err
	case d != nil && r.kind == reviewAncestry && d.AncestryUnknown(env):
		onBranch, err := w.onBranch(env, d, read)
		m := &pb.ObserveAncestry{DeploymentId: d.ID, Head: env.KnownHead(), OnBranch: onBranch}
		return []*pb.Payload{{Command: &pb.Payload_ObserveAncestry{ObserveAncestry: m}}}, err
	}
	return nil, nil
}

func manifestCommands(versions *planning.Versions, state *fsm.State, environment, digest string) (commands []*pb.Payload, err error) {
	version, err := versions.Stored(state, environment, digest)
	if errors.Is(err, planning.ErrNotKept) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	components := version.Manifest(state, environment)
	for part := range slices.Chunk(components, manifestPart) {
		m := &pb.StoreManifest{Environment: environment, Digest: digest, Offset: uint32(len(commands) * manifestPart), Total: uint32(len(components))}
		for _, c := range part {
			m.Components = append(m.Components, &pb.ComponentValue{Name: c.Name, Definition: c.Definition, Data: c.Data})
		}
		commands = append(commands, &pb.Payload{Command: &pb.Payload_StoreManifest{StoreManifest: m}})
	}
	return commands, nil
}

// onBranch reports whether the recorded head descends from the commit of a deployment.
func (w *BranchWatcher) onBranch(env *fsm.Environment, d *fsm.Deployment, read readFunc) (bool, error) {
	return w.descends(env.Name, env.KnownHead(), d.Commit, read)
}

// ancestry says that a head descends from a commit.
type ancestry struct{ head, commit string }

// descends reports whether a head descends from a commit. It downloads no data files.
func (w *BranchWatcher) descends(environment, head, commit string, read readFunc) (bool, error) {
	question := ancestry{head: head, commit: commit}
	if proven := w.proven.Load(); proven != nil && *proven == question {
		return true, nil
	}
	history := func(commit, deployed string) (*gitsync.Result, error) {
		request := w.request(environment, commit, deployed)
		request.Defer = true
		return read(request)
	}
	fetched, err := history(head, commit)
	if err == nil {
		if fetched.Relation == gitsync.Rewritten {
			return false, nil
		}
		w.proven.Store(&question)
		return true, nil
	}
	if gitsync.KindOf(err) != gitsync.Content {
		return false, err
	}
	// The files of the head are refused, but its history is there. An ancestor has no commit that the head lacks.
	fetched, err = history(commit, head)
	if errors.Is(err, gitsync.ErrCommitNotFound) {
		return false, nil
	}
	return err == nil && len(fetched.Contributors) == 0, err
}

// fork returns a watcher with the same configuration for another goroutine.
func (w *BranchWatcher) fork() *BranchWatcher {
	forked := *w
	forked.models = map[string]*baseline{}
	forked.known = map[string]*Candidate{}
	forked.graphSteps = nil
	return &forked
}

// reviewer evaluates reviews concurrently with its branch's polls. It reads through the poller, which owns the
// repository.
type reviewer struct {
	// template is never changed.
	template *BranchWatcher
	reads    chan func(context.Context, Repository)
	// stopped is closed when the poller ends.
	stopped <-chan struct{}
}

var errPollerStopped = errors.New("the settings changed, or the term ended")

func (r *reviewer) read(request gitsync.Request) (fetched *gitsync.Result, err error) {
	done := make(chan struct{})
	err = fmt.Errorf("%w: the repository is not open", gitsync.ErrUnavailable)
	select {
	case r.reads <- func(ctx context.Context, repository Repository) {
		defer close(done)
		if repository != nil {
			fetched, err = readOne(ctx, repository, request)
		}
	}:
		<-done
		return fetched, err
	case <-r.stopped:
		return nil, errPollerStopped
	}
}

// review evaluates a review, and proposes the resulting commands.
func (l *controlLoop) review(ctx context.Context, by *reviewer, r Review) func() {
	watcher := by.template.fork()
	var failure error
	watcher.Compare = func(before, after *model.Model, open func(sha256 string) io.WriterTo) []plans.LayerData {
		ctx := scheduler.WithRequester(ctx, scheduler.Requester{Environment: r.environment, Priority: scheduler.Plan})
		layers := l.compare(ctx, before, after, open, func(string) {})
		failure = importError(layers)
		return layers
	}
	commands, err := watcher.Review(l.Store.State(), r, by.read)
	if err == nil && isShortage(failure) { // such a plan would reset the approvals
		err = failure
	}
	select {
	case <-by.stopped: // a read or a comparison may have been cut short
		return nil
	default:
	}
	if err != nil {
		l.Logger.WarnContext(ctx, "a deployment has to wait, because something cannot be read", "review", r.key(), "error", err)
		clock.Sleep(ctx, reviewBackoff)
		return nil
	}
	for _, command := range commands {
		if l.propose(ctx, r.key(), command) == nil {
			return nil
		}
	}
	return func() {}
}
