package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// Erasure describes which captures honua capture erase deletes (I30).
type Erasure struct {
	// Origins identify the tables to erase, and are passed to EraseCapturesCommand. Each has the form "table@digest",
	// where the digest identifies the database. The table "*" stands for all tables of that database.
	Origins []string
	// NotCovered are the tables that are in the same database as an erased table, and still have retained captures after
	// the erasure.
	NotCovered []*fsm.CapturedTable
}

// Erasure works out which captures, in all environments, have to be deleted in order to erase the current and former
// tables in s. It selects each capture that shares a base table with one of those tables. A capture's base tables are
// the captured table or view itself, and every table that supplies its rows. If allTables is set, Erasure selects every
// capture from the same databases. When in doubt, it selects too much rather than too little.
func (s *Subject) Erasure(versions *planning.Versions, state *fsm.State, allTables bool) Erasure {
	origins, relations := s.sources(versions, state)
	var databases []string
	for _, relation := range relations {
		databases = sortedSet(databases, []string{databaseOf(relation)})
	}
	// A capture taken before the upgrade to 0.9.0 lacks its schema-qualified table name, so it can be matched only by
	// the identifier that originOf returns. That identifier differs for each database role and each spelling of the
	// table's name. To match all such captures, collect the identifiers from every fsm.CapturedTable, in any
	// environment, that refers to one of the tables in s.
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
	origins = slices.Concat(origins, relations, viewsOf(state, neighbours, relations), anyTableOf(origins), anyTableOf(neighbourOrigins))
	if allTables || s.lacksBaseTables() {
		origins = append(origins, anyTableOf(relations)...)
	}
	e := Erasure{Origins: sortedSet(origins)}
	e.NotCovered = uncovered(state, neighbours, e.Origins)
	return e
}

// sources returns the identifiers under which captures of the tables in s may be stored. `origins` identifies those
// tables by configured name and connection string (see originOf). `relations` identifies every table and view that has
// supplied their rows, by database, schema and name (see relationIn).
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

// viewsOf returns the identifiers of the captured views that have ever read one of the relations. A view follows its table
// when that is renamed, so its later captures have the same rows under another base table.
func viewsOf(state *fsm.State, tables []*fsm.CapturedTable, relations []string) (views []string) {
	for _, table := range tables {
		for c := range state.Captures(table.Environment, table.Name) {
			if overlap(c.BaseTables, relations) {
				views = append(views, c.Relation)
			}
		}
	}
	return views
}

// lacksBaseTables reports whether the tables in s were captured only before the upgrade to 0.9.0. Such captures do not
// say which tables supplied their rows, so what was captured could be a view of any table in the database.
func (s *Subject) lacksBaseTables() bool {
	hasThem := func(record *fsm.CapturedTable) bool { return len(record.BaseTables) > 0 }
	return s.WasCaptured() && !slices.ContainsFunc(s.Records, hasThem)
}

// ownOrigins returns the "table@digest" identifiers of the table that `record` is named after. If a layer was switched
// to that table from another one, `record` also has identifiers of the other table, which ownOrigins omits.
func ownOrigins(state *fsm.State, record *fsm.CapturedTable) []string {
	_, table, _ := strings.Cut(record.Name, ":")
	return slices.DeleteFunc(state.CaptureOrigins(record), func(origin string) bool {
		return origin != fsm.CaptureOrigin(table, databaseOf(origin))
	})
}

// anyTableOf turns each "table@digest" in `origins` into "*@digest", which matches all tables of that database. If the
// digest comes from originOf, the wildcard matches only captures taken before the upgrade to 0.9.0. If it comes from
// relationIn, the wildcard matches only later captures.
func anyTableOf(origins []string) (wildcards []string) {
	for _, origin := range origins {
		wildcards = append(wildcards, fsm.CaptureOrigin("*", databaseOf(origin)))
	}
	return wildcards
}

// uncovered returns those of the given tables that would still have a retained capture after the tables identified by
// `origins` are erased.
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
