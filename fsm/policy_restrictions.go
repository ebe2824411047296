package fsm

import (
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
)

// Restrictions name what an environment serves only privately, whichever version is active. Each activation adds those of
// its version, and only a deployment lifts any. So a rollback or a restore never makes a layer public. From format 6
// on, a rollback can replace one, so that a public layer stays public on another database host.
type Restrictions struct {
	Environment string
	// Entries are sorted. Package model gives them their meaning.
	Entries []string
}

var restrictionsCodec = codec[Restrictions]{
	textField(1, func(r *Restrictions) *string { return &r.Environment }),
	textsField(2, func(r *Restrictions) *[]string { return &r.Entries }),
}

// Restrictions returns the restrictions of an environment, sorted. The caller must not change them.
func (s *State) Restrictions(environment string) []string {
	return tablesOf(s).restrictions.get(environment).entries()
}

// AllRestrictions yields the restrictions of all environments that have any.
func (s *State) AllRestrictions() iter.Seq[*Restrictions] { return tablesOf(s).restrictions.all("") }

func (r *Restrictions) entries() []string {
	if r == nil {
		return nil
	}
	return r.Entries
}

// LiftedRestrictions returns the value of Activate.lifted that lifts some restrictions of an environment. It is a bitmap,
// because the names of thousands of layers would not fit into a command.
func (s *State) LiftedRestrictions(environment string, lifts func(entry string) bool) []byte {
	entries := s.Restrictions(environment)
	bitmap := make([]byte, (len(entries)+7)/8)
	for i, entry := range entries {
		if lifts(entry) {
			bitmap[i/8] |= 1 << (i % 8)
		}
	}
	return bitmap
}

// restrictionsOf returns the restrictions in an encoded version.
func (c *change) restrictionsOf(raw []byte) []string {
	if c.meta.Format < format.PrivateLayers {
		return nil
	}
	files, _ := versioncodec.Decode(raw) // referToData refuses what cannot be decoded
	restrictions, _ := versioncodec.Restrictions(files)
	return restrictions
}

// restrict updates the restrictions of an environment for an activation.
func (c *change) restrict(environment string, op *Operation, lifted []byte) {
	mayLift := op.Kind == Deploy || c.meta.Format >= format.RollbackRestrictions
	var kept []string
	for i, entry := range c.restrictions.get(environment).entries() {
		if !mayLift || i/8 >= len(lifted) || lifted[i/8]&(1<<(i%8)) == 0 {
			kept = append(kept, entry)
		}
	}
	c.putRestrictions(environment, kept, c.versions.get(op.Digest).Restrictions)
}

// addRestrictions adds restrictions that follow from two versions, and so can be stored in neither.
func (c *change) addRestrictions(environment string, added []string) {
	if c.meta.Format >= format.RowRestrictions {
		c.putRestrictions(environment, c.restrictions.get(environment).entries(), added)
	}
}

// keepRestrictions merges the present restrictions into those of a backup, also for environments that it lacks: nodes go on
// serving those.
func (c *change) keepRestrictions(before *State) {
	for r := range before.AllRestrictions() {
		c.putRestrictions(r.Environment, r.Entries, c.restrictions.get(r.Environment).entries())
	}
}

func (c *change) putRestrictions(environment string, lists ...[]string) {
	entries := slices.Concat(lists...)
	slices.Sort(entries)
	entries = slices.Compact(entries)
	switch {
	case slices.Equal(entries, c.restrictions.get(environment).entries()):
	case len(entries) == 0:
		c.restrictions.drop(environment)
	default:
		c.restrictions.put(&Restrictions{Environment: environment, Entries: entries})
	}
}
