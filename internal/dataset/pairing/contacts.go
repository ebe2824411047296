package pairing

import (
	"context"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/profile"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// ContactColumns returns the published columns of s that contain email addresses or phone numbers. It searches the
// feature ids too, and reports them under the name of the id column.
func ContactColumns(ctx context.Context, s Side) ([]string, error) {
	search := newContactSearch(s)
	search.visit(ctx, s.Rows)
	return search.found(), ctx.Err()
}

// FirstContacts finds the columns that contain email addresses or phone numbers in the new version, but contained none in
// the old version. It returns them as Evidence with the code model.SignContactDetails. To save time, it searches only new
// and changed values, and searches the old version only if one of them contains contact details.
func (r *Result) FirstContacts(ctx context.Context) Evidence {
	m := r.matcher
	columns := r.Change.Columns
	search := newContactSearch(m.next.Side)
	search.visit(ctx, m.next.rowsOf(m.next.unpaired))

	// Next, search the features that exist in both versions. If a column could have contact details in the old version too,
	// only its changed values need a search. Any other column is searched in full.
	old := m.old.Side
	earlier := newContactSearch(old).open
	isNew := func(name string) bool {
		_, wasSearched := earlier[name]
		wasID := old.HasIDs && name == old.idName()
		return (!wasSearched && !wasID) || (name == m.next.idName() && r.Change.Renumbered > 0)
	}
	if search.narrow(func(name string) bool { return isNew(name) || columns.Changed[name] > 0 }) {
		search.visit(ctx, m.next.rowsOf(r.tally.revalued))
	}
	if search.narrow(isNew) {
		search.visit(ctx, m.next.Rows)
	}
	found := search.found()
	if len(found) == 0 {
		return Evidence{}
	}

	oldNames := map[string]string{}
	for _, renamed := range columns.Renamed {
		oldNames[renamed.To] = renamed.From
	}
	had, _ := ContactColumns(ctx, old) // the only error is a cancellation, which the caller checks
	found = slices.DeleteFunc(found, func(name string) bool {
		oldName, renamed := oldNames[name]
		_, hadSome := slices.BinarySearch(had, name)
		_, hadSomeBeforeRename := slices.BinarySearch(had, oldName)
		return hadSome || (renamed && hadSomeBeforeRename)
	})
	if len(found) == 0 {
		return Evidence{}
	}
	return Evidence{Code: model.SignContactDetails, Columns: found, Rows: m.rowsWhere(func(_, j int32) bool {
		return slices.ContainsFunc(found, func(name string) bool { return search.hits[name].HasContactDetails(m.next.published(j, name)) })
	})}
}

// idName returns the column name under which the feature ids are reported.
func (s Side) idName() string {
	if s.IDColumn != "" {
		return s.IDColumn
	}
	return changelimit.DefaultIDName
}

// published returns feature i's value in the named column. For the id column (see idName), it returns the feature's id,
// unless the feature has a property of that name.
func (s *side) published(i int32, name string) []byte {
	if value := rawjson.Member(s.properties(i), name); value != nil || name != s.idName() {
		return value
	}
	return s.Table.ID(int(s.Rows[i]), nil)
}

// rowsOf returns the row numbers of features in ascending order, because reading rows in file order is much faster.
func (s *side) rowsOf(features []int32) []int32 {
	rows := make([]int32, len(features))
	for i, feature := range features {
		rows[i] = s.Rows[feature]
	}
	slices.Sort(rows)
	return rows
}

// contactSearch finds the columns that contain contact details. It stops searching a column at the first match.
type contactSearch struct {
	side Side
	// open is the set of columns that are still being searched. openIDs is true while the feature ids are still being
	// searched.
	open    map[string]profile.Detector
	openIDs bool
	hits    map[string]profile.Detector
}

func newContactSearch(s Side) *contactSearch {
	search := &contactSearch{side: s, open: map[string]profile.Detector{}, hits: map[string]profile.Detector{}, openIDs: s.HasIDs}
	for _, p := range s.Columns {
		if detector := profile.DetectorFor(p.Name); detector.Searches(p.Type) {
			search.open[p.Name] = detector
		}
	}
	return search
}

// narrow stops searching the columns for which `keep` returns false, and reports whether any columns are left to search.
func (s *contactSearch) narrow(keep func(name string) bool) bool {
	for name := range s.open {
		if !keep(name) {
			delete(s.open, name)
		}
	}
	s.openIDs = s.openIDs && keep(s.side.idName())
	return s.openIDs || len(s.open) > 0
}

func (s *contactSearch) visit(ctx context.Context, rows []int32) {
	const rowsPerCheck = 4096
	var scratch [24]byte
	ids := profile.DetectorFor(s.side.idName())
	for i, row := range rows {
		if i%rowsPerCheck == 0 && ctx.Err() != nil {
			return
		}
		if s.openIDs && ids.HasContactDetails(s.side.Table.ID(int(row), scratch[:0])) {
			s.openIDs = false
			s.hits[s.side.idName()] = ids
		}
		if len(s.open) == 0 {
			continue
		}
		for name, value := range rawjson.Members(s.side.Table.Properties(int(row))) {
			detector, isOpen := s.open[string(name)]
			if !isOpen || !detector.HasContactDetails(value) {
				continue
			}
			delete(s.open, string(name))
			s.hits[string(name)] = detector
		}
	}
}

// found returns the columns with contact details, sorted.
func (s *contactSearch) found() []string { return slices.Sorted(maps.Keys(s.hits)) }
