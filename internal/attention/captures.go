package attention

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// failedCaptures returns one finding for all tables that cannot be read, and one for those whose rows do not fit.
func failedCaptures(e Environment) []health.Finding {
	const listed = 3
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
			findings = append(findings, health.CaptureFailed.With(strings.Join(quantity.Truncate(messages, listed), "; "), e.GetName()))
		}
	}
	return findings
}
