package leader

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

// download stores data files that a read has deferred. Environments that need the same files share one.
type download struct {
	// request reads the commit for the first of these environments. ids are the files, by their Git ids.
	request gitsync.Request
	ids     []string
	lease   *blobstore.Lease
	meter   meter
	cancel  context.CancelFunc
	begun   time.Time

	// dropped is set once no environment waits for it, and done when it has ended.
	dropped, done bool
	fetched       *gitsync.Result
	err           error
}

// startDownloads makes each step wait for downloads of exactly its deferred files. Files are downloaded together only if the
// same environments need them, so that none waits for a file of another.
func (p *Pipelines) startDownloads(ctx context.Context, steps []step) {
	waits := make([][]*download, len(steps))
	var ids []string
	neededBy := map[string][]int{}
	for i, s := range steps {
		// If the files were downloaded and are still missing, the store does not keep them. Then only the environment's own
		// download has a complete reading.
		alone := s.downloaded == s.poll.Head
		var missing []string
		waits[i], missing = p.joinDownloads(s, alone)
		if alone && len(missing) > 0 {
			waits[i] = []*download{p.startDownload(ctx, s, missing)}
			missing = nil
		}
		for _, id := range missing {
			if neededBy[id] == nil {
				ids = append(ids, id)
			}
			neededBy[id] = append(neededBy[id], i)
		}
	}
	for len(ids) > 0 {
		users := neededBy[ids[0]]
		together := func(id string) bool { return slices.Equal(neededBy[id], users) }
		d := p.startDownload(ctx, steps[users[0]], slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !together(id) }))
		for _, i := range users {
			waits[i] = append(waits[i], d)
		}
		ids = slices.DeleteFunc(ids, together)
	}
	for i, s := range steps {
		s.waitFor(waits[i])
	}
}

// joinDownloads returns the running downloads that fetch only files which a step needs, and the files that none of them
// fetches.
func (p *Pipelines) joinDownloads(s step, alone bool) (joined []*download, missing []string) {
	needed := map[string]bool{}
	for _, id := range s.deferred {
		needed[id] = true
	}
	for _, d := range p.downloads {
		useful := !d.done && !d.dropped && !slices.ContainsFunc(d.ids, func(id string) bool { return !needed[id] })
		own := d.request.Environment == s.name && len(d.ids) == len(s.deferred)
		if useful && (own || !alone) {
			joined = append(joined, d)
			for _, id := range d.ids {
				delete(needed, id)
			}
		}
	}
	return joined, slices.DeleteFunc(slices.Clone(s.deferred), func(id string) bool { return !needed[id] })
}

func (p *Pipelines) startDownload(ctx context.Context, s step, ids []string) *download {
	d := &download{request: s.pending.Request, ids: ids, begun: time.Now()}
	d.request.Defer = true
	d.request.Fetch = strings.Join(ids, " ")
	d.request.Progress = &d.meter
	d.lease = p.watcher.blobs.Lease()
	d.request.Store = d.lease
	d.meter.report(scheduler.Progress{Step: scheduler.StepFetch})
	work, cancel := context.WithCancel(d.meter.attach(ctx, s.name))
	d.cancel = cancel
	p.downloads = append(p.downloads, d)
	p.executor.Go(func() func() {
		defer cancel()
		fetched, err := p.executor.Download(work, d.request)
		return func() {
			d.done = true
			d.fetched = fetched
			d.err = err
			p.continueAfter(ctx, d)
		}
	})
	return d
}

// awaitDownloads returns the candidate that stands for a commit until its files are there.
func (p *Pipelines) awaitDownloads(s step) *Candidate {
	c := &Candidate{Environment: s.name, Branch: p.watcher.branch, Commit: s.poll.Head, BasedOn: s.pending.baseline.digest, fetching: true}
	for _, d := range s.downloads {
		c.meters = append(c.meters, &d.meter)
	}
	p.countReplaced(s, c)
	p.watcher.releaseEarlier(s.name)
	p.watcher.known[s.name] = c
	return c
}

// continueAfter reads on for the environments whose last download has ended.
func (p *Pipelines) continueAfter(ctx context.Context, d *download) {
	var ready []*pipeline
	for _, env := range p.watcher.Watched(p.executor.State()) {
		if line := p.pipeline(env.Name); slices.Contains(line.downloads, d) && !line.waitsForDownloads() {
			line.downloaded = line.poll.Head
			ready = append(ready, line)
		}
	}
	p.read(ctx, ready)
}

// dropUnwantedDownloads cancels the downloads for which no environment waits, and releases the files of those that have ended.
func (p *Pipelines) dropUnwantedDownloads() {
	if len(p.downloads) == 0 {
		return
	}
	wanted := map[*download]bool{}
	for _, line := range p.byName {
		for _, d := range line.downloads {
			wanted[d] = true
		}
	}
	for _, d := range p.downloads {
		if !wanted[d] {
			d.dropped = true
			d.cancel()
		}
		if d.dropped && d.done {
			d.lease.Release()
		}
	}
	p.downloads = slices.DeleteFunc(p.downloads, func(d *download) bool { return d.dropped && d.done })
}

// waitFor replaces the downloads that a pipeline waits for. Leaving an unfinished one is a cancellation.
func (line *pipeline) waitFor(downloads []*download) {
	if slices.ContainsFunc(line.downloads, func(d *download) bool { return !d.done && !slices.Contains(downloads, d) }) {
		line.cancellations++
	}
	line.downloads = downloads
}

// waitsForDownloads reports whether a download is in progress, and none has failed.
func (line *pipeline) waitsForDownloads() bool {
	failed := slices.ContainsFunc(line.downloads, func(d *download) bool { return d.err != nil })
	return !failed && slices.ContainsFunc(line.downloads, func(d *download) bool { return !d.done })
}

// downloadWithResult returns a download whose result is also that of a request, or nil. A fault of the content belongs to
// one environment and commit. Any other error is shared, so that many environments do not repeat a download that fails.
func (line *pipeline) downloadWithResult(request gitsync.Request) *download {
	for _, d := range line.downloads {
		same := d.request.Environment == request.Environment && d.request.Commit == request.Commit
		switch {
		case !d.done:
		case d.err != nil && (same || gitsync.KindOf(d.err) != gitsync.Content):
			return d
		case d.err == nil && same && d.request.Deployed == request.Deployed && len(d.fetched.Deferred) == 0:
			return d
		}
	}
	return nil
}

// leaseFilesTo adds the downloaded files to a candidate's lease, so that they outlive the download's own.
func (d *download) leaseFilesTo(store gitsync.DataStore) {
	lease, ok := store.(*blobstore.Lease)
	if !ok || d.fetched == nil {
		return
	}
	for _, file := range d.fetched.Files {
		if file.SHA256 != "" {
			lease.Add(file.SHA256)
		}
	}
}
