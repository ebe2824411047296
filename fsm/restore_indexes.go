package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// rebaseIndexes moves the log indexes and terms of a restored state into this cluster's log. The backup may come from a
// longer log, and code that waits for an index, or compares it with a new one, would take those for the future.
// TestRestoreHandlesEveryLogIndex classifies all such fields, also those that other steps of a restore replace.
func (c *change) rebaseIndexes() {
	if c.meta.Format < format.RestoredIndexes {
		return
	}
	last := c.entry.Index
	for known := range c.environments.all("") {
		if known.LastOutcome != nil && known.LastOutcome.Operation > last {
			outcome := *known.LastOutcome
			outcome.Operation = last
			env := *known
			env.LastOutcome = &outcome
			c.environments.put(&env)
		}
	}
	for known := range c.capturedTables.all("") {
		t := *known
		t.Requested = min(t.Requested, last)
		t.Answered = min(t.Answered, last)
		c.capturedTables.put(&t)
	}
	for known := range c.dataFiles.all("") {
		if known.Term > c.entry.Term || max(known.Since, known.RemovedIndex) > last {
			f := *known
			f.Term = min(f.Term, c.entry.Term)
			f.Since = min(f.Since, last)
			f.RemovedIndex = min(f.RemovedIndex, last)
			c.dataFiles.put(&f)
		}
	}
	c.rebaseRequests()
	c.rebaseVersions()
}

// rebaseRequests lets a request that is repeated after the restore return at once: its caller waits for the result's index.
func (c *change) rebaseRequests() {
	for known := range c.requests.all("") {
		if known.Result.Index <= c.entry.Index {
			continue
		}
		request := *known
		if request.Result.Value == request.Result.Index { // the number of a request for a capture or an erasure
			request.Result.Value = c.entry.Index
		}
		request.Result.Index = c.entry.Index
		c.requests.put(&request)
	}
}

// rebaseVersions numbers the versions from 1, so that they keep their order and are evicted before all later ones.
func (c *change) rebaseVersions() {
	oldestFirst := slices.SortedStableFunc(c.versions.all(""), func(a, b *Version) int { return cmp.Compare(a.StoredAt, b.StoredAt) })
	for i, known := range oldestFirst {
		b := *known
		b.StoredAt = min(uint64(i)+1, c.entry.Index)
		b.Term = min(b.Term, c.entry.Term)
		c.versions.put(&b)
	}
}
