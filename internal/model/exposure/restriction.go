package exposure

import (
	"encoding/json"
	"slices"
)

// Restriction keeps the columns and rows of one source private, apart from the extracts that were published on purpose.
// It is self-contained, so a union of restrictions is never weaker than its parts. It is stored as JSON, and is part of
// digests, so its form never changes.
type Restriction struct {
	// Audience is the service whose readers may read a layer that the restriction keeps private.
	Audience string `json:"-"`
	Extract
	Public []Extract `json:"public,omitempty"`
}

// Extract is some columns and rows of a source.
type Extract struct {
	Source  Source  `json:"source"`
	Columns Columns `json:"columns"`
	Rows    Rows    `json:"rows,omitempty"`
}

func (e *Extract) grant(audience string) Grant {
	return Grant{Audience: audience, Sources: []Source{e.Source}, Columns: e.Columns, Rows: e.Rows}
}

// Grant returns the private grant that the restriction remembers.
func (r *Restriction) Grant() Grant { return r.grant(r.Audience) }

func encode(value any) string {
	text, _ := json.Marshal(value) // strings and lists of strings cannot fail
	return string(text)
}

// String returns the restriction as it is stored, without its audience.
func (r *Restriction) String() string { return encode(r) }

// ParseRestriction reads the result of String.
func ParseRestriction(text, audience string) (Restriction, error) {
	r := Restriction{Audience: audience}
	err := json.Unmarshal([]byte(text), &r)
	return r, err
}

// Restrict returns the restrictions that protect the private grants of a version, one for each source and audience.
func Restrict(version []Grant) []Restriction {
	var merged []Restriction
	positions := map[[2]string]int{}
	for i := range version {
		g := &version[i]
		if g.IsPublic() {
			continue
		}
		for _, s := range g.Sources {
			key := [2]string{g.Audience, encode(s)}
			if at, found := positions[key]; found {
				r := &merged[at]
				r.Columns = NewColumns(slices.Concat(r.Columns, g.Columns)...)
				r.Rows = r.Rows.enclose(g.Rows)
				continue
			}
			positions[key] = len(merged)
			merged = append(merged, Restriction{Audience: g.Audience, Extract: Extract{s, g.Columns, g.Rows}})
		}
	}
	v := NewVersion(version)
	var restrictions []Restriction
	for _, r := range merged {
		if r, needed := v.except(r); needed {
			restrictions = append(restrictions, r)
		}
	}
	return restrictions
}

// Version is the exposure of one version, indexed for tests against restrictions.
type Version struct {
	public, private *index
	aliases         TermAliases
}

// NewVersion indexes the grants of a version.
func NewVersion(grants []Grant) *Version {
	v := &Version{public: newIndex(), private: newIndex(), aliases: aliasesOf(grants)}
	for i := range grants {
		if g := &grants[i]; g.IsPublic() {
			v.public.add(g)
		} else {
			v.private.add(g)
		}
	}
	return v
}

// Carry returns what becomes of a restriction when the version is deployed: it excepts exactly what the version
// publishes. It is not needed if the version publishes all of it, or has a private layer that shows all of it.
func (v *Version) Carry(r Restriction) (carried Restriction, needed bool) {
	r = v.aliases.currentRestriction(r)
	if len(v.private.uncovered(&r.Source, r.Columns, r.Rows, func(u use) bool { return r.Source.sameLocation(u.source) })) == 0 {
		return r, false
	}
	return v.except(r)
}

func (v *Version) except(r Restriction) (Restriction, bool) {
	r.Public = nil
	listed := map[string]bool{}
	for u := range v.public.related(&r.Source) {
		e := Extract{*u.source, u.Columns, u.Rows}
		switch {
		case r.Source.maySameFile(u.source):
		case u.source.Pattern != "": // one entry stands for all of its other files
			e.Source = Source{Pattern: u.source.Pattern, Table: u.source.Table}
		case !r.Source.maySame(u.source):
			continue
		}
		if key := encode(e); !listed[key] {
			listed[key] = true
			r.Public = append(r.Public, e)
		}
	}
	same := func(u use) bool { return r.Source.identical(u.source) || r.Source.sameLocation(u.source) }
	return r, len(v.public.uncovered(&r.Source, r.Columns, r.Rows, same)) > 0
}

// Violations returns the ids of the public layers that show something which a restriction keeps private.
func (v *Version) Violations(r *Restriction) (layers []string) {
	r = new(v.aliases.currentRestriction(*r))
	excepted := newIndex()
	for i := range r.Public {
		excepted.add(new(r.Public[i].grant(Public)))
	}
	for u := range v.public.related(&r.Source) {
		s := u.source
		if !s.maySame(&r.Source) {
			continue
		}
		allowed := updates{content: true, file: !s.maySameFile(&r.Source) || s.samePattern(&r.Source)}
		if len(excepted.uncovered(s, u.Columns.possiblyShared(r.Columns), u.Rows.intersect(r.Rows), covering(u.Grant, s, allowed))) > 0 {
			layers = append(layers, u.Layer)
		}
	}
	return layers
}
