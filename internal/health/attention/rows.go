package attention

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// rowFindings returns one finding for each code, however many layers it affects.
func rowFindings(e Environment) []health.Finding {
	const listed = 5
	var findings []health.Finding
	for _, condition := range []health.Condition{health.LayerEmpty, health.CheckFailed, health.Stale} {
		var messages []string
		for _, f := range e.GetRowFindings() {
			if f.GetCode() == condition.Code {
				messages = append(messages, f.GetMessage())
			}
		}
		if len(messages) > 0 {
			message := strings.Join(quantity.Truncate(messages, listed), "; ")
			findings = append(findings, condition.With(message, e.GetName()))
		}
	}
	return findings
}
