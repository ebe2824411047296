package capture

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// Owns reports whether a table of any environment is one of the subject's own: the same database table, or the table of a
// layer with the same id. A filter that was written for the subject fits only those. In another view of the same rows, a
// column such as "id" can mean something else.
func (s *Subject) Owns(table *fsm.CapturedTable) bool {
	isSpelled := func(one spelling) bool {
		return slices.Contains(table.Relations, one.relation) || slices.Contains(table.Layers, one.layer)
	}
	isSame := func(own *fsm.CapturedTable) bool { return own == table || overlap(own.Relations, table.Relations) }
	return slices.ContainsFunc(s.spellings, isSpelled) || slices.ContainsFunc(s.Records, isSame)
}

// SearchResult says whether the cluster still has certain rows of a table. They are gone only if it is the zero value.
type SearchResult struct {
	// FoundIn is the id of a capture that has such a row.
	FoundIn string
	// Err is why a capture could not be searched.
	Err error
	// Unread means that the table serves no capture that was read since its last erasure. The captures then say nothing
	// about the database, from which a rollback or a commit would read the rows again.
	Unread bool
}

// Search looks for rows in all captures of a table that have a file: the served one, the waiting one, and those to which a
// rollback could return (I30). It fails if it cannot search the served capture, or else the newest one. Older captures may
// lack a column without making the filter useless, because an erasure deletes them.
func Search(state *fsm.State, table *fsm.CapturedTable, hasRow func(*fsm.Capture) (bool, error)) (SearchResult, error) {
	searched := map[string]bool{}
	served := state.Capture(table.Published())
	result := SearchResult{Unread: served == nil || state.Erased(served)}
	for _, c := range slices.AppendSeq([]*fsm.Capture{served}, state.Captures(table.Environment, table.Name)) {
		if c == nil || !c.Retained || searched[c.SHA256] {
			continue
		}
		found, err := hasRow(c)
		switch {
		case found:
			return SearchResult{FoundIn: c.ID, Unread: result.Unread}, nil
		case err != nil && len(searched) == 0:
			return SearchResult{}, err
		case err != nil:
			result.Err = fmt.Errorf("capture %s: %w", c.ID, err)
		}
		searched[c.SHA256] = true
	}
	return result, nil
}
