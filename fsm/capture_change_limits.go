package fsm

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// carryChangeLimits sets the change limits of a new activation (I29). own lists the limits that its version defines. A
// deployment replaces the limits in effect. A manual rollback keeps them too, so it cannot raise a limit.
func (c *change) carryChangeLimits(before, active *Active, op *Operation, own []string) {
	if c.meta.Format < format.ChangeLimits {
		return
	}
	if before == nil {
		before = &Active{}
	}
	switch {
	case op.Kind == Deploy:
		active.ChangeLimits = mergeLines(own...)
		active.PreviousChangeLimits = before.ChangeLimits
	case op.Automatic && before.Kind == Deploy:
		active.ChangeLimits = mergeLines(append([]string{before.PreviousChangeLimits}, own...)...)
	default:
		active.ChangeLimits = mergeLines(append([]string{before.ChangeLimits}, own...)...)
	}
}

// keepChangeLimits gives a restored activation the limits of the backup and the present ones. Either may be nil.
func (a *Active) keepChangeLimits(saved, present *Environment) {
	for _, env := range []*Environment{saved, present} {
		if env != nil && env.Active != nil {
			a.ChangeLimits = mergeLines(a.ChangeLimits, env.Active.ChangeLimits)
		}
	}
}

// mergeLines returns the distinct lines of the given strings, sorted.
func mergeLines(texts ...string) string {
	lines := strings.FieldsFunc(strings.Join(texts, "\n"), func(r rune) bool { return r == '\n' })
	return strings.Join(union(lines), "\n")
}
