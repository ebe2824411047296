package check

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
)

// publishedCapture returns the capture that readers get in a state, or nil.
func publishedCapture(s *fsm.State) *fsm.Capture {
	if t := s.CapturedTable(history.TableEnvironment, history.TableName); t != nil {
		return s.Capture(t.Published())
	}
	return nil
}

func sameCapture(a, b *fsm.Capture) bool { return a != nil && b != nil && a.ID == b.ID }

// captures checks I27: no capture is published twice or without its approvals, and no reader gets a load that was held back.
func captures(v *Verdict, e *Evidence) {
	for _, c := range e.Calls {
		if c.Kind == history.ReadRows && c.Rows < history.MinApprovedRows {
			v.fail("I27", "%s served a load of %d rows at %s, which was never approved", c.Node, c.Rows, c.Returned)
		}
	}
	approvers := map[string]map[string]bool{}
	for r := range e.State().Audit(0) {
		if r.Action != "capture.approve" {
			continue
		}
		if approvers[r.Object] == nil {
			approvers[r.Object] = map[string]bool{}
		}
		approvers[r.Object][r.Actor] = true
	}
	for _, n := range e.Nodes {
		v.Captures = max(v.Captures, len(n.Published))
		publications(v, n.Published, approvers)
	}
}

// publications checks the captures that one node's log published, given who approved each.
func publications(v *Verdict, published []*fsm.Capture, approvers map[string]map[string]bool) {
	const needed = 2
	seen := map[string]bool{}
	for i, c := range published {
		if seen[c.ID] {
			v.Double++
			v.fail("I27", "capture %s was published twice", c.ID)
		}
		seen[c.ID] = true
		if i == 0 || c.RollbackTo != "" {
			continue
		}
		before := published[i-1]
		shrank := c.Rows*10 < before.Rows*9
		if (shrank || before.RollbackTo != "") && len(approvers[c.ID]) < needed {
			v.fail("I27", "capture %s with %d rows replaced %s with %d, and had %d approvers", c.ID, c.Rows, before.ID, before.Rows, len(approvers[c.ID]))
		}
	}
}
