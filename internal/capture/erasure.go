package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/planning"
)

// Erasure is what the erasure of a subject covers (I30).
type Erasure struct {
	// Origins are those of the command.
	Origins []string
	// NotCovered are the other tables of the same databases that have retained captures.
	NotCovered []*fsm.CapturedTable
}

// Erasure returns what erasing the subject covers in all environments: every capture that shares a base table with its
// present or former tables, or with allTables every capture of their databases. It rather covers too much than too little.
func (s *Subject) Erasure(versions *planning.Versions, state *fsm.State, allTables bool) Erasure {
	origins, relations := s.sources(versions, state)
	var databases []string
	for _, relation := range relations {
		databases = sortedSet(databases, []string{databaseOf(relation)})
	}
	// Captures of formats 7 and 8 have only an origin, which depends on the role and on how the table is spelled.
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

// sources returns the origins of the subject's tables, and the relations from which their rows have come.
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

// lacksBaseTables reports whether the subject was captured, but not since format 9. It may be a view of any table then.
func (s *Subject) lacksBaseTables() bool {
	hasThem := func(record *fsm.CapturedTable) bool { return len(record.BaseTables) > 0 }
	return s.WasCaptured() && !slices.ContainsFunc(s.Records, hasThem)
}

// ownOrigins returns the origins of a record without those that it has inherited from other tables.
func ownOrigins(state *fsm.State, record *fsm.CapturedTable) []string {
	_, table, _ := strings.Cut(record.Name, ":")
	return slices.DeleteFunc(state.CaptureOrigins(record), func(origin string) bool {
		return origin != fsm.CaptureOrigin(table, databaseOf(origin))
	})
}

// anyTableOf returns the origins that stand for all tables in the databases of some others. For an origin of format 8, that
// means only the captures without base tables.
func anyTableOf(origins []string) (wildcards []string) {
	for _, origin := range origins {
		wildcards = append(wildcards, fsm.CaptureOrigin("*", databaseOf(origin)))
	}
	return wildcards
}

// uncovered returns those of some tables that retain a capture which is from none of some origins.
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
