package hostile

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
)

// Class is the kind of an attack.
type Class string

// The classes of attacks, and of accidents that look like them.
const (
	Refuses   Class = "refuses"
	Stalls    Class = "stalls"
	Floods    Class = "floods"
	Redirects Class = "redirects"
	Garbage   Class = "garbage"
	Empty     Class = "empty"
	Truncated Class = "truncated"
	Corrupt   Class = "corrupt"
	Missing   Class = "missing"
	Rewritten Class = "rewritten"
	Bombs     Class = "bombs"
	Oversized Class = "oversized"
	Special   Class = "special"
	Names     Class = "names"
	Foreign   Class = "foreign"
)

// Classes are all classes, in the table's order.
func Classes() []Class {
	return []Class{
		Refuses, Stalls, Floods, Redirects, Garbage, Empty, Truncated, Corrupt, Missing, Rewritten, Bombs, Oversized,
		Special, Names, Foreign,
	}
}

// Phase is a step on the way from the server to what a node serves.
type Phase string

// The phases, in the order in which a commit passes them.
const (
	// Advertise asks the server for the head of the branch.
	Advertise Phase = "advertise"
	// Fetch asks the server for a pack and receives it.
	Fetch Phase = "fetch"
	// Unpack unpacks, names and indexes the objects of the pack.
	Unpack Phase = "unpack"
	// Walk follows commits and folders.
	Walk Phase = "walk"
	// Read reads the contents of files.
	Read Phase = "read"
	// Parse interprets the contents of files.
	Parse Phase = "parse"
)

// Phases are all phases, in their order.
func Phases() []Phase { return []Phase{Advertise, Fetch, Unpack, Walk, Read, Parse} }

const (
	// Accepted is the Code of a case that is no error: it is read, and does no harm.
	Accepted = "accepted"
	// Absent is the Code of a commit that no longer has the environment. What
	// is deployed there stays.
	Absent = "absent"
)

// Case is one attack.
type Case struct {
	Class Class
	Phase Phase
	// Name tells it from the others of its cell.
	Name string
	// Code is the code of the error that it comes to, or Accepted. Further
	// codes follow, separated by a vertical line, if a slow machine may notice
	// the attack in another way first.
	Code string
	// Attack makes the site's repository or server hostile. The last good commit of the site is deployed.
	Attack func(s *Site)
	// Shared means that it concerns the whole commit, or files that all
	// environments share, so that the other environments are not read either.
	Shared bool
	// Slow means that the attack lasts until FetchTimeout. It runs with a short
	// one.
	Slow bool
	// Check looks at what was read in a case that is accepted.
	Check func(r *gitsync.Result) error
	// Limits changes the limits for the case, so that the case does not have to
	// be large.
	Limits func(*gitsync.Limits)
}

// ID names a case: class/phase/name.
func (c Case) ID() string { return string(c.Class) + "/" + string(c.Phase) + "/" + c.Name }

// Local reports whether the other environments on the same branch are still
// deployed during the attack.
func (c Case) Local() bool {
	return !c.Shared && (c.Phase == Walk || c.Phase == Read || c.Phase == Parse)
}

// Comes reports whether a code is one that the case may lead to.
func (c Case) Comes(code string) bool { return slices.Contains(strings.Split(c.Code, "|"), code) }

// Cases are all cases.
func Cases() []Case {
	return slices.Concat(advertiseCases(), fetchCases(), unpackCases(), walkCases(), specialCases(), nameCases(), readCases(), parseCases())
}

// Cell is a place in the table.
type Cell struct {
	Class Class
	Phase Phase
}

// ByCell are the cases of each cell.
func ByCell() map[Cell][]Case {
	found := map[Cell][]Case{}
	for _, c := range Cases() {
		cell := Cell{c.Class, c.Phase}
		found[cell] = append(found[cell], c)
	}
	return found
}
