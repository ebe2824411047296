package capture

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// maxHidden limits Scope.Hidden, which would otherwise grow with each new filter.
const maxHidden = 16

// Baseline is a part of a table, with the last capture that showed it to any reader. If readers get that part back, it is
// compared with this capture (I29).
type Baseline struct {
	Columns exposure.Columns `json:"columns"`
	Rows    exposure.Rows    `json:"rows,omitempty"`
	// Filter is the text of Rows. It is missing if a release before 0.11.0 took the capture.
	Filter string `json:"filter,omitempty"`
	// The capture may be gone. Content then still identifies its rows.
	CaptureID string `json:"capture,omitempty"`
	Content   string `json:"content,omitempty"`
}

// Shows reports whether the baseline certainly includes some columns of some rows.
func (b Baseline) Shows(rows exposure.Rows, columns ...string) bool {
	lacks := func(column string) bool { return !b.Columns.Contains(column) }
	return rows.Within(b.Rows) && (b.Columns.Contains(exposure.OtherColumns) || !slices.ContainsFunc(columns, lacks))
}

func (b Baseline) within(other Baseline) bool { return other.Shows(b.Rows, b.Columns...) }

// Baselines returns all that the published captures of some tables have shown, the most recent first. `last` is the capture
// that readers had last, which after a rollback is not the newest. It may be nil.
func Baselines(state *fsm.State, environment string, tables []string, last *fsm.Capture) (found []Baseline) {
	var captures []*fsm.Capture
	for _, table := range sortedSet(tables) {
		captures = slices.AppendSeq(captures, state.Captures(environment, table))
	}
	captures = slices.DeleteFunc(captures, func(c *fsm.Capture) bool { return c.PublishedAt == 0 || c.Scope == nil })
	slices.SortStableFunc(captures, func(a, b *fsm.Capture) int { return cmp.Compare(b.PublishedAt, a.PublishedAt) })
	captures = slices.CompactFunc(captures, func(a, b *fsm.Capture) bool { return bytes.Equal(a.Scope, b.Scope) })

	all := ScopeOf(last).shownBy(last)
	for _, c := range captures {
		scope := ScopeOf(c)
		all = slices.Concat(all, scope.shownBy(c), scope.Hidden)
	}
	for _, b := range all {
		if !slices.ContainsFunc(found, b.within) {
			found = append(found, b)
		}
	}
	return found
}

// shownBy returns a baseline for each layer of a capture that has this scope.
func (s Scope) shownBy(c *fsm.Capture) (shown []Baseline) {
	for _, g := range s.Grants {
		columns := g.Columns
		if at := slices.Index(columns, exposure.OtherColumns); at >= 0 && s.Header.All { // not those that the table gets later
			named := model.PropertyNames(s.Header.Published(&model.Layer{}))
			columns = exposure.NewColumns(slices.Concat(columns[:at], columns[at+1:], named)...)
		}
		shown = append(shown, Baseline{Columns: columns, Rows: g.Rows, Filter: g.Filter, CaptureID: c.ID, Content: c.Content})
	}
	return shown
}

// hiddenOf returns the baselines that a capture with this scope does not replace.
func (s Scope) hiddenOf(earlier []Baseline) []Baseline {
	shown := s.shownBy(&fsm.Capture{})
	hidden := slices.DeleteFunc(slices.Clone(earlier), func(b Baseline) bool { return slices.ContainsFunc(shown, b.within) })
	if len(hidden) <= maxHidden {
		return hidden
	}
	// Forgetting the oldest would let their data return unreviewed. They become one baseline of all rows, without a capture.
	var columns []string
	for _, b := range hidden[maxHidden-1:] {
		columns = append(columns, b.Columns...)
	}
	return append(hidden[:maxHidden-1], Baseline{Columns: exposure.NewColumns(columns...)})
}
