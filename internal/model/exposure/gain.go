package exposure

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/cqltext"
)

// Gain is what the audience of one layer can read after a change, and could not read before.
type Gain struct {
	*Grant
	// Gained are the columns that are new for at least some rows.
	Gained Columns
	// Private is a grant to another audience that shows some of them, or nil. Disclosed are those columns.
	Private   *Grant
	Disclosed Columns
	// Withholder is another layer of a source that this layer newly reads, if the other layers of that source withhold
	// something that this one shows. Withheld are those columns.
	Withholder *Grant
	Withheld   Columns
}

// Change compares the exposure of two versions.
type Change struct {
	before, after []Grant
	earlier       *index
	later         *index
	earlierLayers map[string]*Grant
	// private has the private grants of both versions and of the restrictions.
	private *index
	// audiences are those of the private grants.
	audiences map[string]bool
}

// NewChange prepares the comparison of two versions. restricted are the private grants that the environment remembers
// from other versions.
func NewChange(before, after, restricted []Grant) *Change {
	aliases := aliasesOf(before).with(aliasesOf(after))
	before = aliases.currentGrants(before) // those of a capture are stored too
	restricted = aliases.currentGrants(restricted)
	c := &Change{
		before: before, after: after, earlier: newIndex(before), later: newIndex(after), earlierLayers: byLayer(before),
		audiences: map[string]bool{},
	}
	private := slices.DeleteFunc(slices.Concat(after, before, restricted), func(g Grant) bool { return g.IsPublic() })
	for i := range private {
		c.audiences[private[i].Audience] = true
	}
	c.private = newIndex(private)
	return c
}

// Gains returns the gains of the new version, in the order of its layers.
func (c *Change) Gains() (gains []Gain) {
	for i := range c.after {
		if gain := c.gain(&c.after[i]); len(gain.Gained) > 0 {
			gains = append(gains, gain)
		}
	}
	return gains
}

// HasLoss reports whether an audience can no longer read something.
func (c *Change) HasLoss() bool {
	for i := range c.before {
		g := &c.before[i]
		for j := range g.Sources {
			s := &g.Sources[j]
			if len(c.later.uncovered(s, g.Columns, g.Rows, covering(g, s, anyUpdate()))) > 0 {
				return true
			}
		}
	}
	return false
}

// GainsWithheldBy returns the gains that a third version does not grant.
func (c *Change) GainsWithheldBy(other []Grant) (gains []Gain) {
	granted := newIndex(other)
	for i := range c.after {
		gain := Gain{Grant: &c.after[i]}
		for j := range gain.Sources {
			s := &gain.Sources[j]
			covers := covering(gain.Grant, s, c.updates(s))
			gained := c.earlier.uncovered(s, gain.Columns, gain.Rows, covers)
			withheld := granted.uncovered(s, gained, gain.Rows, covers)
			gain.Gained = NewColumns(append(gain.Gained, withheld...)...)
		}
		if len(gain.Gained) > 0 {
			gains = append(gains, gain)
		}
	}
	return gains
}

func (c *Change) gain(g *Grant) Gain {
	gain := Gain{Grant: g}
	for i := range g.Sources {
		s := &g.Sources[i]
		covers := covering(g, s, c.updates(s))
		gained := c.earlier.uncovered(s, g.Columns, g.Rows, covers)
		if len(gained) == 0 {
			continue
		}
		gain.Gained = NewColumns(append(gain.Gained, gained...)...)
		if gain.Private == nil {
			gain.Private, gain.Disclosed = c.disclosure(g, s, covers)
		}
		if gain.Withholder == nil && !c.readBefore(g, s) {
			gain.Withholder, gain.Withheld = c.withheld(g, s)
		}
	}
	return gain
}

// updates says which new data an earlier grant covers.
type updates struct {
	// content is new content at the same location, and file is another file that matches the same pattern.
	content, file bool
}

func anyUpdate() updates { return updates{content: true, file: true} }

// covering returns the test of whether an earlier use applies to a source of a grant.
func covering(g *Grant, s *Source, allowed updates) func(use) bool {
	return func(u use) bool {
		if !u.IsPublic() && u.Audience != g.Audience {
			return false
		}
		return s.identical(u.source) || (allowed.content && s.sameLocation(u.source)) || (allowed.file && s.samePattern(u.source))
	}
}

// updates returns which changes of a source are mere data updates. A file is none if it is private data that arrives by
// another way: matched by a pattern while a private layer names it differently, or copied over another file.
func (c *Change) updates(s *Source) updates {
	allowed := anyUpdate()
	if len(s.Contents) == 0 && s.Pattern == "" {
		return allowed
	}
	for _, key := range s.fileKeys() {
		for _, p := range c.private.uses[key] {
			switch {
			case !s.maySameFile(p.source) || s.samePattern(p.source):
			case s.Location != p.source.Location && !c.wereCopies(s, p.source):
				return updates{}
			default:
				allowed.file = false
			}
		}
	}
	return allowed
}

// wereCopies reports whether the files at the locations of two sources were identical in the old version too.
func (c *Change) wereCopies(a, b *Source) bool {
	earlierA, foundA := c.earlier.find(a, func(u use) bool { return a.sameLocation(u.source) })
	earlierB, foundB := c.earlier.find(b, func(u use) bool { return b.sameLocation(u.source) })
	return foundA && foundB && sharesAny(earlierA.source.Contents, earlierB.source.Contents)
}

// disclosure returns a private grant to another audience that shows something which g gains from a source.
func (c *Change) disclosure(g *Grant, s *Source, covers func(use) bool) (*Grant, Columns) {
	if len(c.audiences) == 1 && c.audiences[g.Audience] {
		return nil, nil
	}
	for p := range c.private.related(s) {
		if p.Audience == g.Audience || !s.maySame(p.source) {
			continue
		}
		if disclosed := c.earlier.uncovered(s, g.Columns.possiblyShared(p.Columns), g.Rows.intersect(p.Rows), covers); len(disclosed) > 0 {
			return p.Grant, disclosed
		}
	}
	return nil, nil
}

// readBefore reports whether the layer of a grant read the same source in the old version.
func (c *Change) readBefore(g *Grant, s *Source) bool {
	_, found := c.earlier.find(s, func(u use) bool {
		return strings.EqualFold(u.Layer, g.Layer) && (s.identical(u.source) || s.sameLocation(u.source) || s.samePattern(u.source))
	})
	return found
}

// withheld returns another layer of a source, and the columns that g shows and all other layers of it withhold. The
// layers of the old version count if there are any, so that two new layers do not excuse each other.
func (c *Change) withheld(g *Grant, s *Source) (*Grant, Columns) {
	sibling := func(u use) bool { return !strings.EqualFold(u.Layer, g.Layer) && s.maySame(u.source) }
	for _, version := range []*index{c.earlier, c.later} {
		other, found := version.find(s, sibling)
		if !found {
			continue
		}
		// A layer that names no id column still has ids, so the source's own ids are not withheld.
		columns := slices.DeleteFunc(slices.Clone(g.Columns), func(column string) bool { return column == FeatureIDs })
		if withheld := version.uncovered(s, columns, g.Rows, sibling); len(withheld) > 0 {
			return other.Grant, withheld
		}
		break
	}
	return nil, nil
}

// HiddenFilterColumns returns the columns that new terms of a layer's filter test although its audience cannot read them.
// Which rows the layer shows reveals something about those columns. filter is the text of g.Rows.
func (c *Change) HiddenFilterColumns(g *Grant, filter string) []string {
	var hidden Columns
	for _, term := range cqltext.Terms(filter) {
		digest := termDigest(term.Key)
		tested := slices.DeleteFunc(NewColumns(term.Properties...), g.Columns.has)
		if earlier := c.earlierLayers[strings.ToLower(g.Layer)]; len(tested) == 0 || (earlier != nil && earlier.Rows.hasTerm(digest)) {
			continue
		}
		for i := range g.Sources {
			s := &g.Sources[i]
			covers := covering(g, s, anyUpdate())
			if _, known := c.earlier.find(s, func(u use) bool { return u.Rows.hasTerm(digest) && covers(u) }); !known {
				hidden = NewColumns(append(hidden, c.later.uncovered(s, tested, g.Rows, covers)...)...)
			}
		}
	}
	return hidden
}
