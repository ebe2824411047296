package exposure

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/internal/syntax/cqltext"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Rows are the rows that a filter selects, as the sorted digests of its AND terms. The zero value selects all rows.
// Restrictions store the digests, so their form never changes.
type Rows []string

// ParseRows returns the rows that a filter in CQL2 text selects.
func ParseRows(filter string) Rows {
	rows, _ := ParseFilter(pinned.Current, filter)
	return rows
}

// TermAliases maps the digests that 0.12 stored for terms to the current ones. It has only those that differ.
type TermAliases map[string]string

// ParseFilter is ParseRows with some Unicode tables. It also returns the aliases of the filter's terms, or nil.
func ParseFilter(tables pinned.Tables, filter string) (rows Rows, aliases TermAliases) {
	for _, term := range cqltext.Terms(filter) {
		digest := termDigest(term.Key)
		if term.Unicode15Key != "" {
			earlier := termDigest(term.Unicode15Key)
			aliases = aliases.with(TermAliases{earlier: digest})
			if tables == pinned.Unicode15 {
				digest = earlier
			}
		}
		rows = append(rows, digest)
	}
	slices.Sort(rows)
	return slices.Compact(rows), aliases
}

func termDigest(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:12])
}

// with adds other aliases to a, which may be nil, and returns the result.
func (a TermAliases) with(other TermAliases) TermAliases {
	if a == nil {
		return maps.Clone(other)
	}
	maps.Copy(a, other)
	return a
}

func aliasesOf(grants []Grant) (all TermAliases) {
	for i := range grants {
		all = all.with(grants[i].Aliases)
	}
	return all
}

// Current returns stored rows with the current digest of each term that has an alias.
func (a TermAliases) Current(stored Rows) Rows {
	if len(a) == 0 {
		return stored
	}
	rows := slices.Clone(stored)
	for i, term := range rows {
		rows[i] = cmp.Or(a[term], term)
	}
	slices.Sort(rows)
	return slices.Compact(rows)
}

func (r Rows) hasTerm(digest string) bool {
	_, found := slices.BinarySearch(r, digest)
	return found
}

// Within reports whether r is certainly no wider than other: it is equal, or only adds terms.
func (r Rows) Within(other Rows) bool {
	for _, term := range other {
		if !r.hasTerm(term) {
			return false
		}
	}
	return true
}

// intersect returns the rows that both select.
func (r Rows) intersect(other Rows) Rows {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(r, other))))
}

// enclose returns rows that include those of both.
func (r Rows) enclose(other Rows) Rows {
	return slices.DeleteFunc(slices.Clone(r), func(term string) bool { return !other.hasTerm(term) })
}
