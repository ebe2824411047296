package notify

import "github.com/honua-io/honua-gitops/fsm"

// outageText has the texts of an event about a node, the Git server or the rows of a database.
type outageText struct{ title, why, command string }

func outageTextOf(e *fsm.Event) (outageText, bool) {
	switch {
	case e.CaptureID != "":
		return captureTextOf(e), true
	case e.Kind == fsm.EventDataAlert && e.Summary != "":
		why := "A captured table cannot be read. Readers still get the published capture."
		return outageText{"Data alert: " + e.Environment, why, "honua capture list -e " + e.Environment}, true
	}
	switch e.Kind {
	case fsm.EventNodeLost:
		return outageText{
			"Node " + e.NodeID + " is lost",
			"The leader has not heard it for two minutes. The other nodes go on. Start it, or look at its log messages, and stop no other node before.",
			"honua status",
		}, true
	case fsm.EventNodeBack:
		return outageText{"Node " + e.NodeID + " is back", "It takes part in the cluster again.", "honua status"}, true
	case fsm.EventGitUnreachable:
		return outageText{
			"Git cannot be reached",
			"Polls have failed for two minutes, so new commits are not deployed. Nodes serve what they have. Check the server and the credentials, on a node.",
			"honua config check --git FILE",
		}, true
	case fsm.EventGitBack:
		return outageText{"Git is back", "New commits are deployed again.", "honua status"}, true
	case fsm.EventDataAlert:
		return outageText{
			"Data alert: " + e.Environment,
			"Two runs in a row found this in the database. The rows are served as they are, and a rollback does not restore them.",
			"honua environment drift " + e.Environment,
		}, true
	case fsm.EventDataCleared:
		return outageText{
			"Data alert cleared: " + e.Environment,
			"This no longer applies, because the rows or the layer have changed.",
			"honua environment drift " + e.Environment,
		}, true
	}
	return outageText{}, false
}
