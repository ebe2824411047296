package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/planning"
)

// Erasure describes which captures an erasure of a [Subject] covers (I30).
type Erasure struct {
	// Origins are the origins to erase, for EraseCapturesCommand.
	Origins []string
	// NotCovered are the other tables of the same databases that would still have retained captures afterwards.
	NotCovered []*fsm.CapturedTable
}

// Erasure returns what erasing the subject covers in all environments: every capture that shares a base table with the subject's
// present or former tables. If allTables is set, it covers every capture from the same databases. When in doubt, it errs on the
// side of erasing too much.
func (s *Subject) Erasure(versions *planning.Versions, state *fsm.State, allTables bool) Erasure {
	origins, relations := s.sources(versions, state)
	var databases []string
	for _, relation := range relations {
		databases = sortedSet(databases, []string{databaseOf(relation)})
	}
	// Captures of formats 7 and 8 have no relation, only an origin, which depends on the database role and on how the table is
	// spelled. So collect the origins of every record of the same tables, in all environments.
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

// lacksBaseTables reports whether the subject was captured only before format 9. Its base tables are then unknown, so it could
// be a view of any table in its database.
func (s *Subject) lacksBaseTables() bool {
	hasThem := func(record *fsm.CapturedTable) bool { return len(record.BaseTables) > 0 }
	return s.WasCaptured() && !slices.ContainsFunc(s.Records, hasThem)
}

// ownOrigins returns the origins that name record's own table. It omits those that record has inherited from other tables.
func ownOrigins(state *fsm.State, record *fsm.CapturedTable) []string {
	_, table, _ := strings.Cut(record.Name, ":")
	return slices.DeleteFunc(state.CaptureOrigins(record), func(origin string) bool {
		return origin != fsm.CaptureOrigin(table, databaseOf(origin))
	})
}

// anyTableOf returns, for each of origins, the wildcard origin that matches all tables of its database. The wildcard of a
// format 8 origin matches only the captures that have no recorded base tables.
func anyTableOf(origins []string) (wildcards []string) {
	for _, origin := range origins {
		wildcards = append(wildcards, fsm.CaptureOrigin("*", databaseOf(origin)))
	}
	return wildcards
}

// uncovered filters tables down to those with a retained capture that an erasure of origins would not cover.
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
