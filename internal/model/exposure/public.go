package exposure

// Publication is the part of a public layer that the public could not read before.
type Publication struct {
	grant   *Grant
	source  *Source
	columns Columns
}

// Publications returns what the new version publishes. Unlike for Gains, a new edition of a file counts too.
func (c *Change) Publications() (list []Publication) {
	for i := range c.after {
		g := &c.after[i]
		if !g.IsPublic() {
			continue
		}
		for j := range g.Sources {
			s := &g.Sources[j]
			if columns := c.earlier.uncovered(s, g.Columns, g.Rows, covering(g, s, updates{})); len(columns) > 0 {
				list = append(list, Publication{grant: g, source: s, columns: columns})
			}
		}
	}
	return list
}

// Shows reports whether a version, such as that of another environment, already gives the public some of a publication.
func (v *Version) Shows(p Publication) bool {
	left := v.public.uncovered(p.source, p.columns, p.grant.Rows, covering(p.grant, p.source, updates{}))
	return len(left) < len(p.columns)
}

// Layer returns the id of the layer that is published.
func (p Publication) Layer() string { return p.grant.Layer }
