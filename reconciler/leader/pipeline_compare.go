package leader

import (
	"context"
	"io"
	"sync"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

// compareFunc is a Compare that can be cancelled. It calls opening before it imports a file.
type compareFunc func(ctx context.Context, before, after *model.Model, open func(sha256 string) io.WriterTo, opening func(sha256 string)) []plans.LayerData

// comparison imports and compares the data files of a candidate in the background, and completes its plan.
type comparison struct {
	candidate *Candidate
	// plan completes a copy of the candidate.
	plan func(planned *Candidate, compare Compare)
	// abandoned is set when the environment has a newer candidate.
	abandoned bool
	cancel    context.CancelFunc

	mu sync.Mutex
	// importing is the file that was opened last. obsolete are the candidate's files that its successor does not need.
	importing string
	obsolete  map[string]bool
}

// enqueueComparison starts the comparison of a candidate, after the one that is in progress. That may still be importing
// files which both need.
func (p *Pipelines) enqueueComparison(ctx context.Context, line *pipeline, c *Candidate) {
	c.meters = []*meter{&line.meter}
	c.comparison.candidate = c
	line.next = c.comparison
	p.startComparison(ctx, line)
}

func (p *Pipelines) startComparison(ctx context.Context, line *pipeline) {
	if line.running != nil || line.next == nil {
		return
	}
	job := line.next
	line.running = job
	line.next = nil
	line.meter.report(scheduler.Progress{Step: scheduler.StepCompare})
	work, cancel := context.WithCancel(line.meter.attach(ctx, line.name))
	job.cancel = cancel
	planned := *job.candidate
	planned.comparison = nil
	planned.meters = nil
	p.executor.Go(func() func() {
		defer cancel()
		var failure error
		job.plan(&planned, func(before, after *model.Model, open func(sha256 string) io.WriterTo) []plans.LayerData {
			layers := p.compare(work, before, after, open, job.opening)
			failure = importError(layers)
			return layers
		})
		if failure != nil {
			planned = planned.notImported(failure)
		}
		return func() { p.finishComparison(ctx, line, &planned) }
	})
}

func (p *Pipelines) finishComparison(ctx context.Context, line *pipeline, planned *Candidate) {
	job := line.running
	line.running = nil
	switch {
	case ctx.Err() != nil: // it was cut short
		return
	case !job.abandoned:
		p.watcher.known[line.name] = planned
		p.planned(ctx, planned)
		p.executor.Found(ctx, planned)
	case planned.Commit != line.poll.Head:
		line.cancellations++
	}
	p.startComparison(ctx, line)
}

// abandonComparisons discards the results of a pipeline's comparisons.
func (line *pipeline) abandonComparisons() {
	line.next = nil
	if line.running != nil {
		line.running.abandoned = true
	}
}

// supersede abandons a pipeline's comparisons for a newer commit, whose files may not be fetched yet. The one in progress continues
// only as long as it works on files that the newer commit has too.
func (line *pipeline) supersede(successor *gitsync.Result) {
	line.abandonComparisons()
	job := line.running
	if job == nil {
		return
	}
	obsolete := map[string]bool{}
	for _, file := range job.candidate.Data {
		obsolete[file.SHA256] = true
	}
	if successor != nil {
		for _, file := range successor.Files {
			delete(obsolete, file.SHA256)
		}
	}
	job.mu.Lock()
	defer job.mu.Unlock()
	job.obsolete = obsolete
	if obsolete[job.importing] || (job.importing == "" && len(obsolete) > 0) {
		job.cancel()
	}
}

// opening is called from the background before a file is imported.
func (job *comparison) opening(sha256 string) {
	job.mu.Lock()
	defer job.mu.Unlock()
	if job.obsolete[sha256] {
		job.cancel()
	}
	job.importing = ""
	if job.candidate.hasFile(sha256) { // else it is a file of the active version
		job.importing = sha256
	}
}
