package check

import (
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// heldLoads checks I27: no reader gets a load that was held back.
func heldLoads(v *Verdict, e *Evidence) {
	for _, c := range e.Calls {
		if c.Kind == history.ReadRows && c.Rows < history.MinApprovedRows {
			v.fail("I27", "%s served a load of %d rows at %s, which was never approved", c.Node, c.Rows, c.Returned)
		}
	}
}

// publishedOnce checks I27: no capture is published twice. Automatic publications are only in the leaders' log messages.
func publishedOnce(v *Verdict, e *Evidence) {
	logged := map[string]int{}
	for _, n := range e.Nodes {
		_ = n.scan(func(line []byte) { // logs reports a file that cannot be read
			if id, ok := v.loggedValue(line, logtext.CapturePublished, "capture"); ok {
				logged[id]++
			}
		})
	}
	audited := map[string]int{}
	for r := range e.State().Audit(0) {
		if r.Action == "capture.publish" {
			audited[r.Object]++
		}
	}
	for _, counts := range []map[string]int{logged, audited} {
		for id, times := range counts {
			if times > 1 {
				v.Double++
				v.fail("I27", "capture %s was published %d times", id, times)
			}
		}
	}
}

// captureApprovals checks I27: a capture that shrinks the table, or follows a rollback, had two approvers.
func captureApprovals(v *Verdict, e *Evidence) {
	const needed = 2
	state := e.State()
	approvers := map[string]map[string]bool{}
	for r := range state.Audit(0) {
		if r.Action != "capture.approve" {
			continue
		}
		if approvers[r.Object] == nil {
			approvers[r.Object] = map[string]bool{}
		}
		approvers[r.Object][r.Actor] = true
	}
	for c := range state.Captures(history.TableEnvironment, history.TableName) {
		base := state.Capture(c.Base)
		if c.PublishedAt == 0 || c.RollbackTo != "" || base == nil {
			continue
		}
		v.Captures++
		shrank := c.Rows*10 < base.Rows*9
		if given := len(approvers[c.ID]); (shrank || base.RollbackTo != "") && given < needed {
			v.fail("I27", "capture %s with %d rows replaced %s with %d, and had %d approvers", c.ID, c.Rows, base.ID, base.Rows, given)
		}
	}
}
