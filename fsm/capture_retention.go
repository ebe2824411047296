package fsm

import (
	"cmp"
	"encoding/json"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// Beside the captures that it needs, a table retains the files of its newest published ones, and of one for each day of
// the last week. Records without a file stay as its history.
const (
	maxRecentCaptures    = 10
	captureRetentionDays = 7
	maxCaptureRecords    = 50
)

// servedBefore reports whether a capture is the last one that served the previous version.
func (t *CapturedTable) servedBefore(id string) bool {
	return t.Previous != nil && t.Previous.CaptureID == id
}

// retentionReason says why a table retains a capture.
type retentionReason string

const (
	// These retain the file and the record.
	retainServed   retentionReason = "served"
	retainWaiting  retentionReason = "waiting"
	retainPrevious retentionReason = "served the previous version"
	retainRecent   retentionReason = "recent"
	retainTarget   retentionReason = "target of a rollback"
	retainDaily    retentionReason = "last of its day"
	// These retain only the record. That of a rejected capture stays longer, so that the same rows are not proposed again.
	retainHistory   retentionReason = "history"
	retainRejection retentionReason = "rejection"

	retainNothing retentionReason = "none"
)

// retentionReasons returns a reason for each capture of a table at a time. The captures are sorted from new to old.
func retentionReasons(t *CapturedTable, captures []*Capture, now int64, stateFormat uint32) []retentionReason {
	var targets []*Capture
	if stateFormat >= format.VisibleRetention {
		targets = rollbackTargets(captures)
	}
	reasons := make([]retentionReason, len(captures))
	oldestDay := now/captureDay - captureRetentionDays
	var days []int64 // of the published captures with a file, so far
	for i, capture := range captures {
		restorable := capture.Retained && capture.PublishedAt != 0
		day := capture.PublishedAt / captureDay
		switch {
		case capture.ID == t.Published():
			reasons[i] = retainServed
		case capture.ID == t.Waiting:
			reasons[i] = retainWaiting
		case t.servedBefore(capture.ID):
			reasons[i] = retainPrevious
		case restorable && len(days) < maxRecentCaptures:
			reasons[i] = retainRecent
		case slices.Contains(targets, capture):
			reasons[i] = retainTarget
		case restorable && day >= oldestDay && !slices.Contains(days, day):
			reasons[i] = retainDaily
		case i < maxCaptureRecords:
			reasons[i] = retainHistory
		case i < 2*maxCaptureRecords && capture.State == CaptureRejected:
			reasons[i] = retainRejection
		default:
			reasons[i] = retainNothing
		}
		if restorable {
			days = append(days, day)
		}
	}
	return reasons
}

// rollbackTargets returns the newest captures that gave readers different features, and that no rollback undid or passed over.
// Captures that readers cannot tell apart have the same ChangedAt, and count once.
func rollbackTargets(captures []*Capture) (targets []*Capture) {
	returnsTo := "" // the target of a rollback, until the loop reaches it
	for _, capture := range captures {
		if capture.PublishedAt == 0 || (returnsTo != "" && capture.ID != returnsTo) {
			continue
		}
		returnsTo = capture.RollbackTo
		differs := len(targets) == 0 || capture.ChangedAt != targets[len(targets)-1].ChangedAt
		if differs && capture.Retained && capture.State == CapturePublished && len(targets) < maxRecentCaptures {
			targets = append(targets, capture)
		}
	}
	return targets
}

// retainCaptures releases the files and drops the records that a table no longer retains.
func (c *change) retainCaptures(t *CapturedTable) {
	for _, capture := range slices.Collect(c.capturesOf(t.Environment, t.Name)) {
		if capture.ID != t.Published() && capture.ID != t.Waiting && c.erased(capture) {
			c.releaseCapture(capture)
		}
	}
	captures := slices.Collect(c.capturesOf(t.Environment, t.Name))
	for i, reason := range retentionReasons(t, captures, c.now(), c.meta.Format) {
		switch reason {
		case retainHistory, retainRejection:
			c.releaseCapture(captures[i])
		case retainNothing:
			c.releaseCapture(captures[i])
			c.captures.drop(captures[i].ID)
		}
	}
}

// referToCapture counts a new capture as a user of its file, which is on record.
func (c *change) referToCapture(capture *Capture) {
	f := *c.dataFiles.get(capture.SHA256)
	f.Refs++
	c.dataFiles.put(&f)
	capture.Retained = true
}

// releaseCapture gives up the file of a capture, and the parts of its record that are of no use without it.
func (c *change) releaseCapture(known *Capture) {
	if !known.Retained {
		return
	}
	c.cleanDisksIfErased(known)
	capture := *known
	capture.Retained = false
	capture.Scope = c.releasedScope(known)
	capture.Comparison.Plan = nil
	c.captures.put(&capture)
	c.unreferFile(capture.SHA256)
}

// releasedScope returns the part of a capture's scope that outlasts its file. A table's last publication retains what
// readers have had, or removing its layers for a while would make hidden data look new (I29).
func (c *change) releasedScope(capture *Capture) []byte {
	if c.meta.Format < format.PublishedScopes || capture.PublishedAt == 0 {
		return nil
	}
	for other := range c.capturesOf(capture.Environment, capture.Table) {
		if other.Ordinal > capture.Ordinal && other.PublishedAt != 0 && other.RollbackTo == "" {
			return nil
		}
	}
	var retained struct {
		Grants json.RawMessage `json:"grants,omitempty"`
		Hidden json.RawMessage `json:"hidden,omitempty"`
	}
	_ = json.Unmarshal(capture.Scope, &retained) // an invalid scope shows nothing
	scope, _ := json.Marshal(retained)           // both parts were just parsed
	return scope
}

func (c *change) unreferFile(hash string) {
	if known := c.dataFiles.get(hash); known != nil && known.RemovedAtMs == 0 {
		f := *known
		f.Refs -= min(f.Refs, 1)
		c.putIfUsed(&f)
	}
}

// capturesInUse yields the captures that are served or wait.
func (t *tables) capturesInUse() iter.Seq[*Capture] {
	return func(yield func(*Capture) bool) {
		for table := range t.capturedTables.all("") {
			for _, id := range []string{table.Published(), table.Waiting} {
				if capture := t.captures.get(id); capture != nil && !yield(capture) {
					return
				}
			}
		}
	}
}

// evictCaptures releases the earlier captures for which a quota has no room. Those of previous versions have the first
// claim, and those that readers cannot tell from the served one the last. Otherwise the newer come before the older.
func (c *change) evictCaptures(q *quota) {
	needed := q.used
	for capture := range c.captures.all("") {
		if capture.Retained && !q.counted[capture.SHA256] {
			needed += capture.Size
		}
	}
	if needed <= q.limit { // the usual case needs no sorting, which each capture of each table would repeat
		return
	}
	rank := func(capture *Capture) int {
		t := c.capturedTables.get(join(capture.Environment, capture.Table))
		served := c.captures.get(t.Published())
		switch {
		case t.servedBefore(capture.ID):
			return 0
		case c.meta.Format >= format.VisibleRetention && served != nil && served.ChangedAt == capture.ChangedAt:
			return 2
		}
		return 1
	}
	for _, capture := range slices.SortedStableFunc(c.captures.all(""), func(a, b *Capture) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(b.Ordinal, a.Ordinal))
	}) {
		switch {
		case !capture.Retained || q.counted[capture.SHA256]:
		case q.used+capture.Size <= q.limit:
			q.add(capture.SHA256, capture.Size)
		default:
			c.releaseCapture(capture)
		}
	}
}

// removeCaptures prepares the removal of a data file. If that is a capture, the table's earlier captures are removed too,
// because they are likely to have the same rows. The caller removes the file itself.
func (c *change) removeCaptures(hash, reason string) error {
	inUse := map[string]bool{}
	for capture := range c.capturesInUse() {
		if capture.SHA256 == hash {
			return refuse(ClassPrecondition, CodeDataInUse,
				"the file is in use: capture %s of table %s is %s (correct the table, and run honua capture take)", capture.ID, capture.Table, capture.State)
		}
		inUse[capture.SHA256] = true
	}
	if c.meta.Format >= format.Erasures {
		c.eraseThroughFile(hash)
		return nil
	}
	c.banEarlierCaptures(hash, reason, inUse)
	return nil
}

// CapturesInUse yields the captures of all environments that are served or wait.
func (s *State) CapturesInUse() iter.Seq[*Capture] { return tablesOf(s).capturesInUse() }
