package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/planning"
)

// Erasure describes which captures are deleted when a [Subject] is erased (I30).
type Erasure struct {
	// Origins name the tables to erase, for EraseCapturesCommand. Each has the form "table@digest"; see
	// fsm.Erasure.Origin.
	Origins []string
	// NotCovered are the other tables of the same databases that would still have retained captures afterwards.
	NotCovered []*fsm.CapturedTable
}

// Erasure works out which captures, in all environments, have to be deleted in order to erase s. These are the captures
// that share a base table with any table that the layer of s reads now or read earlier. If allTables is set, they are all
// captures from the same databases. When in doubt, it errs on the side of erasing too much.
func (s *Subject) Erasure(versions *planning.Versions, state *fsm.State, allTables bool) Erasure {
	origins, relations := s.sources(versions, state)
	var databases []string
	for _, relation := range relations {
		databases = sortedSet(databases, []string{databaseOf(relation)})
	}
	// A capture taken in format 7 or 8 has no Relation. It can be matched only by its origin (see originOf), and one
	// table has a different origin for each database role and each spelling of its name. To match all such captures,
	// collect the origins of every record that refers to one of the subject's tables, in all environments.
	var neighbours []*fsm.CapturedTable
	var neighbourOrigins []string
	for env := range state.Environments() {
		ids := Identities(versions, state, env)
		for record := range state.CapturedTables(env.Name) {
			own := ids[record.Name].GetRelations()
			if !slices.ContainsFunc(own, func(relation string) bool { return slices.Contains(databases, databaseOf(relation)) }) {
				continue
			}
			neighbours = append(neighbours, record)
			neighbourOrigins = append(neighbourOrigins, ownOrigins(state, record)...)
			if overlap(own, relations) {
				origins = append(origins, ownOrigins(state, record)...)
			}
		}
	}
	if state.FormatEnabled(format.BaseTables) {
		origins = slices.Concat(origins, relations, anyTableOf(origins), anyTableOf(neighbourOrigins))
		if allTables || s.lacksBaseTables() {
			origins = append(origins, anyTableOf(relations)...)
		}
	}
	e := Erasure{Origins: sortedSet(origins)}
	e.NotCovered = uncovered(state, neighbours, e.Origins)
	return e
}

// sources returns the two kinds of identifier under which the subject's captures may be recorded: the origins of its
// tables (see originOf), and the relations from which their rows have come (see relationIn).
func (s *Subject) sources(versions *planning.Versions, state *fsm.State) (origins, relations []string) {
	for _, one := range s.spellings {
		origins = append(origins, one.origin)
		relations = append(relations, one.relation)
	}
	if len(s.Records) == 0 {
		return origins, relations
	}
	ids := Identities(versions, state, state.Environment(s.Records[0].Environment))
	for _, record := range s.own {
		origins = append(origins, state.CaptureOrigins(record)...)
		relations = append(relations, ids[record.Name].GetRelations()...)
	}
	for _, record := range s.Records {
		for c := range state.Captures(record.Environment, record.Name) { // a view may have read other tables earlier
			relations = sortedSet(relations, c.BaseTables)
		}
	}
	return origins, sortedSet(relations)
}

// lacksBaseTables reports whether the subject was captured only before format 9. Its base tables are then unknown, so it could
// be a view of any table in its database.
func (s *Subject) lacksBaseTables() bool {
	hasThem := func(record *fsm.CapturedTable) bool { return len(record.BaseTables) > 0 }
	return s.WasCaptured() && !slices.ContainsFunc(s.Records, hasThem)
}

// ownOrigins returns the origins (see originOf) that name record's own table. If a layer was switched from another table
// to this one, the record also lists the origins of that earlier table, which ownOrigins omits.
func ownOrigins(state *fsm.State, record *fsm.CapturedTable) []string {
	_, table, _ := strings.Cut(record.Name, ":")
	return slices.DeleteFunc(state.CaptureOrigins(record), func(origin string) bool {
		return origin != fsm.CaptureOrigin(table, databaseOf(origin))
	})
}

// anyTableOf replaces the table in each "table@digest" of origins with the wildcard "*", which matches all tables of that
// database. If the input came from originOf, the wildcard matches only captures taken before format 9. If it came from
// relationIn, the wildcard matches only captures taken from format 9 on.
func anyTableOf(origins []string) (wildcards []string) {
	for _, origin := range origins {
		wildcards = append(wildcards, fsm.CaptureOrigin("*", databaseOf(origin)))
	}
	return wildcards
}

// uncovered returns the elements of tables that would still have a retained capture after an erasure of origins.
func uncovered(state *fsm.State, tables []*fsm.CapturedTable, origins []string) []*fsm.CapturedTable {
	covered := map[string]bool{}
	for _, c := range state.CapturesFrom(origins) {
		covered[c.ID] = true
	}
	return slices.DeleteFunc(tables, func(t *fsm.CapturedTable) bool {
		all := slices.Collect(state.Captures(t.Environment, t.Name))
		return !slices.ContainsFunc(all, func(c *fsm.Capture) bool { return c.Retained && !covered[c.ID] })
	})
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
		return candidate != served || active == nil || t.ShowsMoreThan(active)
	})
}
