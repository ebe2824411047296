package leader

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

// downloadMemory is about what the child of a download needs, in bytes. It streams the files.
const downloadMemory = 64 << 20

// State implements Executor.
func (p *poller) State() *fsm.State { return p.Store.State() }

// ReadEach implements Executor.
func (p *poller) ReadEach(ctx context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	p.repository.ReadEach(ctx, requests, each)
}

// Download implements Executor.
func (p *poller) Download(ctx context.Context, request gitsync.Request) (fetched *gitsync.Result, err error) {
	job := &scheduler.Job{Class: scheduler.Download, Memory: downloadMemory}
	err = p.jobs.Run(ctx, job, func(ctx context.Context) (err error) {
		request.Progress.Fetched(0, 0) // it is no longer queued
		fetched, err = readOne(ctx, p.repository, request)
		return err
	})
	return fetched, err
}

// Go implements Executor.
func (p *poller) Go(work func() (then func())) {
	p.background.Go(func() {
		then := work()
		select {
		case p.results <- then:
		case <-p.stopped:
		}
	})
}

// Found implements Executor.
func (p *poller) Found(ctx context.Context, c *Candidate) {
	if p.early != nil {
		p.early.add(ctx, c)
		return
	}
	p.notify(ctx, func() { p.decider.Found([]*Candidate{c}) })
}

// evaluated logs and traces the result of reading a commit from Git, and collects the commit graph that came with it.
func (p *poller) evaluated(ctx context.Context, found Finding, begun, ended time.Time) {
	if ctx.Err() == nil {
		p.logFinding(ctx, found)
	}
	if graph := graphValue(found); graph != nil {
		p.newGraphs = append(p.newGraphs, graph)
	}
	p.traceFetch(ctx, begun, ended, found)
}

// queueGraphs queues the commit graphs of one read together, so that all environments share one log entry.
func (p *poller) queueGraphs() {
	p.graphs.add(p.newGraphs...)
	p.newGraphs = nil
}

// startRead reads for a review in the background.
func (p *poller) startRead(ctx context.Context, read func(context.Context, Repository)) {
	repository := p.repository
	p.background.Go(func() { read(ctx, repository) })
}

// commitReader is a Repository or an Executor.
type commitReader interface {
	ReadEach(ctx context.Context, requests []gitsync.Request, each func(i int, fetched *gitsync.Result, err error))
}

func readOne(ctx context.Context, from commitReader, request gitsync.Request) (fetched *gitsync.Result, err error) {
	from.ReadEach(ctx, []gitsync.Request{request}, func(_ int, found *gitsync.Result, failure error) {
		fetched = found
		err = failure
	})
	return fetched, err
}

// candidateQueue gives candidates to the decider while their poll continues. It does not wait for the decider.
type candidateQueue struct {
	*poller
	found []*Candidate
	// taken is closed when the decider has the newest candidates that were given to it. It is nil before the first ones.
	taken chan struct{}
}

func (h *candidateQueue) add(ctx context.Context, c *Candidate) {
	h.found = append(h.found, c)
	if h.taken != nil {
		select {
		case <-h.taken:
		default:
			return
		}
	}
	part := h.found
	taken := make(chan struct{})
	h.found = nil
	h.taken = taken
	h.workers.Go(func() {
		defer close(taken)
		h.notify(ctx, func() { h.decider.Found(part) })
	})
}

// closeCandidateQueue waits until the decider has the candidates that were given to it, because the result of the whole poll must
// come after them.
func (p *poller) closeCandidateQueue() {
	if p.early.taken != nil {
		<-p.early.taken
	}
	p.early = nil
}
