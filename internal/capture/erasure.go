package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

// Origin returns the origin of the captures of a table in a data source.
func Origin(source *model.DataSource, table string) string {
	return fsm.CaptureOrigin(table, connstring.DigestWithoutHosts(source.ConnectionString))
}

// MayRead reports whether t may be a table of a data source, although the role or the spelling of its name differs. An erasure
// rather covers too much than too little.
func (t *Table) MayRead(source *model.DataSource, table string) bool {
	if unqualified(t.Layers[0].Table) != unqualified(table) {
		return false
	}
	if Origin(t.Source, table) == Origin(source, table) {
		return true
	}
	own, ownErr := connstring.Parse(t.Source.ConnectionString)
	other, otherErr := connstring.Parse(source.ConnectionString)
	differs := func(setting string) bool { return own.Settings[setting] != other.Settings[setting] }
	return ownErr == nil && otherErr == nil && !slices.ContainsFunc([]string{"host", "database", "service"}, differs)
}

func unqualified(table string) string {
	return strings.TrimPrefix(strings.ReplaceAll(table, `"`, ""), "public.")
}

// withoutErased removes from a table's candidates those that were read before an erasure. The one that is served now stays,
// unless an audience would gain (I30).
func (c *Choice) withoutErased(t *Table, candidates []*fsm.Capture) []*fsm.Capture {
	present := c.states[0]
	served := present.Capture(present.CapturedTable(c.environment, t.Name).Published())
	active := Named(c.active, t.Name)
	return slices.DeleteFunc(candidates, func(candidate *fsm.Capture) bool {
		if !slices.ContainsFunc(c.states, func(s *fsm.State) bool { return s.Erased(candidate) }) {
			return false
		}
		return candidate != served || active == nil || t.showsMoreThan(active.scope())
	})
}
