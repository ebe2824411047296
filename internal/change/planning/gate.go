package planning

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
)

// GateWarnings says for which changes of a deployment the environment at its gate does not vouch, the worst first.
func GateWarnings(d *fsm.Deployment) (warnings []string) {
	e := d.Evidence
	gate := d.Gate()
	if e == nil || gate == nil {
		return nil
	}
	add := func(format string, names []string) {
		if len(names) > 0 {
			warnings = append(warnings, fmt.Sprintf(format, gate.Environment, ListNames(names)))
		}
	}
	add("rolled back or refused in %s: %s", e.Rejected)
	add("replaced in %s before the time was over: %s; better wait for the newer commit", e.ReplacedNames())
	add("not tried in %s: %s", e.Untried)
	return warnings
}

// ListNames writes the first names of a list for a warning.
func ListNames(names []string) string {
	const shown = 10
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " and more"
	}
	return strings.Join(names, ", ")
}
