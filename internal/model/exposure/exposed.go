package exposure

import "slices"

// Pair is a private grant, and a public one that shows all that it does of one source.
type Pair struct{ Private, Public *Grant }

// Exposed returns each private grant of hiding together with the first public grant of showing that defeats it. A public
// extract with fewer rows or columns does not.
func Exposed(hiding, showing []Grant) (pairs []Pair) {
	public := newIndex(slices.DeleteFunc(slices.Clone(showing), func(g Grant) bool { return !g.IsPublic() }))
	for i := range hiding {
		if g := &hiding[i]; !g.IsPublic() {
			if twin := public.showingAll(g); twin != nil {
				pairs = append(pairs, Pair{Private: g, Public: twin})
			}
		}
	}
	return pairs
}

func (x *index) showingAll(g *Grant) *Grant {
	attributes := slices.DeleteFunc(slices.Clone(g.Columns), func(column string) bool { return !isNamed(column) && column != OtherColumns })
	for i := range g.Sources {
		s := &g.Sources[i]
		for u := range x.wider(s, g.Rows) {
			lacksSome := slices.ContainsFunc(attributes, func(column string) bool { return !u.Columns.has(column) })
			if !lacksSome && g.Rows.Within(u.Rows) && s.maySameFile(u.source) {
				return u.Grant
			}
		}
	}
	return nil
}
