package attention

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// listedTables is how many tables a finding names.
const listedTables = 3

// failedCaptures returns one finding for all tables that cannot be read, and one for those whose rows do not fit.
func failedCaptures(e Environment) []health.Finding {
	var unreadable, failed []string
	for _, t := range e.GetHeldTables() {
		switch {
		case t.GetFailure() != "":
			unreadable = append(unreadable, fmt.Sprintf("table %s cannot be captured: %s", t.GetName(), t.GetFailure()))
		case t.GetFailed() != nil:
			failed = append(failed, fmt.Sprintf("capture %s of table %s failed: %s", t.GetFailed().GetId(), t.GetName(), t.GetFailed().GetMessage()))
		}
	}
	var findings []health.Finding
	for _, messages := range [][]string{unreadable, failed} {
		if len(messages) > 0 {
			findings = append(findings, health.CaptureFailed.With(strings.Join(quantity.Truncate(messages, listedTables), "; "), e.GetName()))
		}
	}
	return findings
}

// pendingErasures names the tables that still serve a capture from before an erasure.
func pendingErasures(e Environment) []health.Finding {
	var names []string
	for _, t := range e.OutdatedTables {
		if t.GetErasurePending() {
			names = append(names, t.GetName())
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []health.Finding{health.ErasurePending.With(quantity.List(names, listedTables), e.GetName())}
}

// laggingTables names the tables that are behind their database, except for those that status lists as failed or waiting.
func laggingTables(e Environment) []health.Finding {
	causes := map[string]string{
		"locked": "it is locked", "rejected": "its last load was rejected", "rolled_back": "it was rolled back",
	}
	var messages []string
	for _, t := range e.OutdatedTables {
		cause := causes[t.GetBehindReason()]
		if t.GetBehindReason() == "waiting" && t.GetWaiting().GetState() == pb.CaptureState_CAPTURE_STATE_PENDING {
			cause = t.GetWaiting().GetWaitingFor()
		}
		if cause != "" {
			since := t.GetBehindSince().AsTime().Format("2006-01-02 15:04 UTC")
			messages = append(messages, fmt.Sprintf("table %s is behind its database since %s: %s", t.GetName(), since, cause))
		}
	}
	if len(messages) == 0 {
		return nil
	}
	return []health.Finding{health.CaptureBehind.With(strings.Join(quantity.Truncate(messages, listedTables), "; "))}
}
