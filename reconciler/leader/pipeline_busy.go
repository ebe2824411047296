package leader

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

// Each new head discards the work on the commit before it, and the proof that a waiting deployment is on the branch
// (I21). That is right for a correction, but would starve a feed whose commits come as fast as Git responds. So on a busy
// branch, a poll records its head, lets the small work on earlier commits finish, and only then reads the new commit.
const (
	// busyWindow is the time within which two heads have to overtake an environment's work for it to count as busy.
	busyWindow = time.Minute
	// smallWorkBytes limits the new data files of small work, and smallWorkTime how long a poll waits for it (I22).
	smallWorkBytes = 4 << 20
	smallWorkTime  = 5 * time.Second
	// quickStaging is about how long healthy nodes take to stage a small change.
	quickStaging = 250 * time.Millisecond
)

// overtakenBy records which pipelines have small work left when a head arrives, and returns those that are busy.
func (p *Pipelines) overtakenBy(head string, now, clusterTime time.Time) (busy []*pipeline) {
	state := p.executor.State()
	for _, env := range p.watcher.Watched(state) {
		line := p.pipeline(env.Name)
		isNew := head != line.poll.Head && head != env.Head
		if !isNew || !p.hasSmallWork(state, line, clusterTime) {
			continue
		}
		if now.Sub(line.overtakenAt) < busyWindow {
			busy = append(busy, line)
		}
		line.overtakenAt = now
	}
	return busy
}

// hasSmallWork reports whether a deployment of an environment will be created or begin in a moment.
func (p *Pipelines) hasSmallWork(state *fsm.State, line *pipeline, now time.Time) bool {
	env := state.Environment(line.name)
	c := p.watcher.known[line.name]
	switch {
	case aboutToBegin(Inputs{State: state, Now: now.UnixMilli(), ClockTrusted: true}, env):
		return true
	case c == nil || !c.isUnsettled(state, env):
		return false
	case line.cancellations >= maxCancellations: // it has proven slow, and is pinned instead
		return false
	case c.fetching: // sizes are not known in advance, but a download that has outlasted a commit is not small
		inherited := slices.ContainsFunc(line.downloads, func(d *download) bool { return d.request.Commit != c.Commit })
		progress := c.progress()
		return !inherited && max(progress.Done, progress.Total) <= smallWorkBytes
	}
	var size int64
	for _, file := range c.Data {
		if !isActiveFile(state, env, file.SHA256) {
			size += file.Size
		}
	}
	mayScanTables := size == 0 && c.inProgress()
	return size <= smallWorkBytes && !mayScanTables
}

// aboutToBegin reports whether a deployment waits for nothing but quick steps of this leader.
func aboutToBegin(in Inputs, env *fsm.Environment) bool {
	return env.Operation == nil && slices.ContainsFunc(env.Waiting, func(id string) bool {
		d := in.State.Deployment(id)
		if d == nil || d.State != fsm.Pending || (in.State.PlanStale(d) && newBytes(in.State, env, d) > smallWorkBytes) {
			return false
		}
		return underReview(in, env, d) || mayBegin(in, d, &Decisions{})
	})
}

// aboutToActivate reports whether staging has only just begun. A commit that is read now would soon have to be read again.
func aboutToActivate(env *fsm.Environment, now time.Time) bool {
	op := env.Operation
	return op != nil && op.ActivationIndex == 0 && now.Sub(time.UnixMilli(op.Begun)).Abs() < quickStaging
}

// newBytes returns the size of a deployment's data files that the active version lacks.
func newBytes(state *fsm.State, env *fsm.Environment, d *fsm.Deployment) (size int64) {
	stored := state.Version(d.Digest)
	if stored == nil {
		return 0
	}
	for _, hash := range stored.Data {
		if file := state.DataFile(hash); file != nil && !isActiveFile(state, env, hash) {
			size += file.Size
		}
	}
	return size
}

func isActiveFile(state *fsm.State, env *fsm.Environment, sha256 string) bool {
	active := state.Version(activeDigest(env))
	return active != nil && slices.Contains(active.Data, sha256)
}

// anyDropped reports whether a pipeline works on a commit that is no longer on the branch, or has lost its tag (I21).
func (p *Pipelines) anyDropped(ctx context.Context, poll Poll) bool {
	state := p.executor.State()
	checked := map[Poll]bool{}
	for _, env := range p.watcher.Watched(state) {
		line := p.pipeline(env.Name)
		if !checked[line.poll] && p.dropped(ctx, &pin{lines: []*pipeline{line}}, poll) {
			return true
		}
		checked[line.poll] = true
	}
	return false
}

// rereadOutdated plans the candidates again whose base was replaced before they could be recorded.
func (p *Pipelines) rereadOutdated(ctx context.Context, lines []*pipeline) {
	state := p.executor.State()
	p.read(ctx, slices.DeleteFunc(slices.Clone(lines), func(line *pipeline) bool {
		env := state.Environment(line.name)
		c := p.watcher.known[line.name]
		return c == nil || c.inProgress() || (c.Current(env) && !c.unplanned) || !c.isUnsettled(state, env)
	}))
}

// finishSmallWork waits until the busy pipelines have no small work left. The decider must know the poll's head.
func (p *poller) finishSmallWork(ctx context.Context, poll Poll, busy []*pipeline) {
	if len(busy) == 0 || p.pipelines.anyDropped(ctx, poll) {
		return
	}
	timeout := time.NewTimer(smallWorkTime)
	defer timeout.Stop()
	progress := time.NewTicker(scheduler.ReportInterval)
	defer progress.Stop()
	for {
		changed := p.Store.Changed()
		state := p.State()
		now := p.ClusterTime()
		busy = slices.DeleteFunc(busy, func(line *pipeline) bool {
			return !p.pipelines.hasSmallWork(state, line, now) && !aboutToActivate(state.Environment(line.name), now)
		})
		if len(busy) == 0 {
			return
		}
		p.pipelines.rereadOutdated(ctx, busy)
		select {
		case <-ctx.Done():
			return
		case <-timeout.C:
			return
		case then := <-p.results:
			then()
		case read := <-p.reviewer.reads:
			p.startRead(ctx, read)
		case <-changed:
		case <-progress.C:
		}
	}
}
