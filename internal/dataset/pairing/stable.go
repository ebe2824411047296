package pairing

import (
	"cmp"
	"regexp"
	"slices"
)

// likeID matches the names that people give to identifiers.
var likeID = regexp.MustCompile(`(?i)id$|^id|code|key|ref|num|n[or]$`)

// stableIDColumn returns a column that would have kept the links to features working, or "": it changes in at most one of a
// hundred pairs, and is a key of the new features. gaps counts those whose value is missing or repeats another.
func (r *Result) stableIDColumn(t *tally) (name string, gaps int) {
	m := r.matcher
	var candidates []int
	shares := m.distinctShares(m.next)
	for column, c := range m.columns {
		stable := 100*t.columns[column].changed <= r.kept()
		if stable && shares[column] >= uniqueShare && slices.Contains([]string{"string", "integer", "uuid"}, c.Type) {
			candidates = append(candidates, column)
		}
	}
	rank := func(column int) float64 {
		const bonus = 0.001 // decides between columns that are equally unique
		if likeID.MatchString(m.columns[column].Name) {
			return shares[column] + bonus
		}
		return shares[column]
	}
	slices.SortStableFunc(candidates, func(a, b int) int { return cmp.Compare(rank(b), rank(a)) })
	for _, column := range candidates[:min(len(candidates), maxKeys)] {
		missing := len(m.next.Rows) - distinctKeys(m.next, m.columnKey(column))
		isKey := float64(missing) <= (1-uniqueShare)*float64(len(m.next.Rows))
		if isKey && (name == "" || missing < gaps) {
			name = m.columns[column].Name
			gaps = missing
		}
		if missing == 0 {
			break
		}
	}
	return name, gaps
}
