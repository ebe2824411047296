package fsm

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// CaptureOrigin names a table of a database, whichever data source reads it. database is the digest in a capture's scope.
func CaptureOrigin(table, database string) string { return table + "@" + database }

// originOf returns the origin of rows that were read for a captured table, which has its data source in its name.
func originOf(name string, scope []byte) string {
	var read struct {
		Database string `json:"database"`
	}
	_ = json.Unmarshal(scope, &read) // without a scope, the database is unknown
	_, table, _ := strings.Cut(name, ":")
	return CaptureOrigin(table, read.Database)
}

// SameOrigin reports whether two retained captures were read from the same table of the same database.
func (c *Capture) SameOrigin(other *Capture) bool {
	sameRelation := c.Relation != "" && c.Relation == other.Relation // whatever the role
	return sameRelation || originOf(c.Table, c.Scope) == originOf(other.Table, other.Scope)
}

// erasureKeys returns the values of Erasure.Origin that apply to the capture. These values name the captured table, the
// tables behind it if it is a view (Capture.BaseTables), and the wildcard for all tables of its database. The capture's
// file must still be retained, because Capture.Scope, which identifies the database, is dropped with the file.
func erasureKeys(capture *Capture) []string {
	origin := originOf(capture.Table, capture.Scope)
	if capture.Relation == "" { // it predates format 9, so its base tables are unknown
		return []string{origin, anyTableOf(origin)}
	}
	return append([]string{origin, anyTableOf(capture.Relation)}, capture.BaseTables...)
}

// anyTableOf returns the wildcard origin that matches every table in the same database as the given origin. It also
// accepts a Capture.Relation.
func anyTableOf(origin string) string {
	return CaptureOrigin("*", origin[strings.LastIndex(origin, "@")+1:])
}

// CaptureOrigins returns everything that the layers of a captured table were ever read from, sorted.
func (s *State) CaptureOrigins(t *CapturedTable) []string { return tablesOf(s).originsOf(t) }

func (t *tables) originsOf(table *CapturedTable) []string {
	var retained []string // 0.7.0 recorded no origins
	for capture := range t.capturesOf(table.Environment, table.Name) {
		if capture.Retained {
			retained = append(retained, originOf(capture.Table, capture.Scope))
		}
	}
	return union(table.Origins, retained)
}

// noteOrigin remembers where new rows of a table come from, because backups outlast the records of captures.
func (c *change) noteOrigin(t *CapturedTable, scope []byte) {
	if c.meta.Format < format.Erasures {
		return
	}
	if origin := originOf(t.Name, scope); !slices.Contains(t.Origins, origin) {
		t.Origins = union(c.originsOf(t), []string{origin})
	}
}

// union returns the distinct strings of some lists, sorted.
func union(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

// asSuccessor returns a table with the protection and the history of the tables whose layers it takes over.
func (s *State) asSuccessor(t CapturedTable, predecessors []string) CapturedTable {
	for _, name := range predecessors {
		if former := s.CapturedTable(t.Environment, name); former != nil {
			t.Origins = union(t.Origins, s.CaptureOrigins(former))
			t.Predecessors = slices.DeleteFunc(union(t.Predecessors, former.Predecessors, []string{name}), func(n string) bool { return n == t.Name })
		}
	}
	return s.withProtection(t, predecessors)
}
