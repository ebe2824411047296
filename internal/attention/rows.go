package attention

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Codes of entries about the live rows of database layers.
const (
	CodeLayerEmpty     = "layer_empty"
	CodeColumnAppeared = "column_appeared"
	CodeCheckFailed    = "check_failed"
)

// rowFindings returns one finding for each code, however many layers it affects.
func rowFindings(e Environment) []Finding {
	const listed = 5
	var findings []Finding
	for _, finding := range []Finding{
		{Code: CodeColumnAppeared, Remedy: "list the columns to publish in the layer's properties"},
		{Code: CodeLayerEmpty, Remedy: "load the table again, because a rollback does not restore rows"},
		{Code: CodeCheckFailed, Remedy: "correct the rows, or the check"},
	} {
		var messages []string
		for _, f := range e.GetRowFindings() {
			if f.GetCode() == finding.Code {
				messages = append(messages, f.GetMessage())
			}
		}
		if len(messages) > 0 {
			finding.Message = strings.Join(quantity.Truncate(messages, listed), "; ")
			finding.Remedy += "; details: honua environment drift " + e.GetName()
			findings = append(findings, finding)
		}
	}
	return findings
}
