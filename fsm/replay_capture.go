package fsm

import (
	"slices"
)

// rejectInPredecessors copies the rejection of a capture to the tables that the capture's layers read in the active
// version. For example, if a waiting deployment renames the data source gis to db, a rejection for "db:roads" is copied
// to "gis:roads".
//
// It is used instead of spreadGuard before state format 9 (0.9.0). Those older formats cannot tell that two names refer
// to the same database table.
func (c *change) rejectInPredecessors(t *CapturedTable, capture *Capture) {
	for _, name := range capture.Comparison.Predecessors {
		known := c.capturedTables.get(join(t.Environment, name))
		if known == nil {
			continue
		}
		former := *known
		former.Rejected = t.Rejected
		former.RejectedAt = t.RejectedAt
		if waiting := c.captures.get(former.Waiting); waiting.Scheduled() && waiting.Required == 0 {
			c.endCapture(&former, CaptureSuperseded, "capture "+capture.ID+" of its layers was rejected")
		}
		c.decideTable(&former)
	}
}

// moveHistory keeps the records of t's captures from being dropped along with t. It reassigns them to the table that
// t's layers read instead, if there is one. It is used only before state format 9 (0.9.0). Later formats keep t, and
// mark it as Dormant.
func (c *change) moveHistory(t *CapturedTable) {
	for successor := range c.capturedTables.all(t.Environment + "\x00") {
		if !slices.Contains(successor.Predecessors, t.Name) {
			continue
		}
		for _, known := range slices.Collect(c.capturesOf(t.Environment, t.Name)) {
			c.releaseCapture(known)
			moved := *c.captures.get(known.ID)
			moved.Table = successor.Name
			c.captures.put(&moved)
		}
		return
	}
}

// banEarlierCaptures is the rule of format 7, which also refuses the earlier files from then on.
func (c *change) banEarlierCaptures(hash, reason string, inUse map[string]bool) {
	var earlier []string
	for t := range c.capturedTables.all("") {
		found := false
		for capture := range c.capturesOf(t.Environment, t.Name) {
			found = found || capture.SHA256 == hash
			if found && capture.Retained && capture.SHA256 != hash && !inUse[capture.SHA256] {
				earlier = append(earlier, capture.SHA256)
			}
		}
	}
	slices.Sort(earlier)
	earlier = slices.Compact(earlier)
	for _, other := range earlier {
		known := c.dataFiles.get(other)
		c.releaseFile(other)
		c.dataFiles.put(&DataFile{
			SHA256: other, Path: known.Path, Size: known.Size,
			RemovedBy: c.actor(), RemovedAtMs: c.now(), Reason: reason, RemovedIndex: c.entry.Index,
		})
		c.audit("data.remove", "", other, reason, known.Path)
	}
	for capture := range c.captures.all("") {
		if capture.SHA256 == hash || slices.Contains(earlier, capture.SHA256) {
			c.releaseCapture(capture)
			c.touchByName(capture.Environment)
		}
	}
}
