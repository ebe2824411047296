package notify

import (
	"strconv"

	"github.com/honua-io/honua-gitops/fsm"
)

// captureTextOf returns the texts of an event about a capture.
func captureTextOf(e *fsm.Event) outageText {
	const unchanged = "Readers still get the published capture."
	show := "honua capture show " + e.CaptureID
	switch e.Kind {
	case fsm.EventApproval:
		why := "New rows of a table are held back: " + e.Reason + ". "
		if e.RollbackTo != "" {
			why = "A rollback of a table was requested: " + e.Reason + ". "
		}
		return outageText{"Approval of a capture needed: " + e.Environment, why + unchanged, "honua capture approve " + e.CaptureID}
	case fsm.EventApproved:
		return outageText{"Capture approved: " + e.Environment, "It is published as soon as no pause is in the way.", show}
	case fsm.EventRejected:
		return outageText{"Capture rejected: " + e.Environment, unchanged, show}
	case fsm.EventFailed:
		return outageText{"Capture failed: " + e.Environment, unchanged + " Correct the table, and run honua capture take.", show}
	case fsm.EventRolledBack:
		return outageText{"Capture rolled back: " + e.Environment, "Earlier rows are served again. The next capture needs approval.", show}
	default:
		return outageText{"Capture published: " + e.Environment, "Readers get the new rows of the table.", show}
	}
}

// addCaptureFacts adds the facts of an event about a capture.
func (m *message) addCaptureFacts(e *fsm.Event) {
	m.add("Environment", e.Environment)
	m.add("Table", e.Summary)
	m.add("Capture", e.CaptureID)
	m.add("Risk", e.Risk.String())
	if e.Actor != fsm.Watcher {
		m.add("By", e.Actor)
	}
	switch e.Kind {
	case fsm.EventApproval: // the text of why has the reason
	case fsm.EventCompleted, fsm.EventCaptured:
		m.add("Changes", e.Reason)
	default:
		m.add("Reason", e.Reason)
	}
	m.add("Back to", e.RollbackTo)
	if e.Required > 0 {
		m.add("Approvals needed", strconv.FormatUint(uint64(e.Required), 10))
	}
}
