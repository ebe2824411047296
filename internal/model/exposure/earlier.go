package exposure

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// 0.12 stored restrictions with the tables of Unicode 15, by which it quoted the strings in filters and lowercased the
// names of tables. This file translates them before they are compared with the grants of a version.

func (a TermAliases) currentRestriction(r Restriction) Restriction {
	r.Extract = a.currentExtract(r.Extract)
	r.Public = slices.Clone(r.Public)
	for i := range r.Public {
		r.Public[i] = a.currentExtract(r.Public[i])
	}
	return r
}

func (a TermAliases) currentExtract(e Extract) Extract {
	return Extract{Source: currentSource(e.Source), Columns: e.Columns, Rows: a.Current(e.Rows)}
}

// currentGrants returns the same list unless a grant needs translating.
func (a TermAliases) currentGrants(grants []Grant) []Grant {
	hasNewerName := func(g Grant) bool { return slices.ContainsFunc(g.Sources, hasNewerCharacter) }
	if len(a) == 0 && !slices.ContainsFunc(grants, hasNewerName) {
		return grants
	}
	grants = slices.Clone(grants)
	for i := range grants {
		g := &grants[i]
		g.Rows = a.Current(g.Rows)
		g.Sources = slices.Clone(g.Sources)
		for j := range g.Sources {
			g.Sources[j] = currentSource(g.Sources[j])
		}
	}
	return grants
}

func hasNewerCharacter(s Source) bool { return pinned.Differs(s.Table) }

// currentSource lowercases the capital letters that Unicode 15 lacks.
func currentSource(s Source) Source {
	if !hasNewerCharacter(s) {
		return s
	}
	if !strings.HasPrefix(s.Location, inDatabase) { // a database's tables keep their case
		s.Table = pinned.Current.Lower(s.Table)
	}
	s.Names = slices.Clone(s.Names)
	for i, name := range s.Names {
		s.Names[i] = pinned.Current.Lower(name)
	}
	return s
}
