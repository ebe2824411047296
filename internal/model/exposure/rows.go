package exposure

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/honua-io/honua-gitops/internal/syntax/cqltext"
)

// Rows are the rows that a filter selects, as the sorted digests of its AND terms. The zero value selects all rows.
// Restrictions store the digests, so their form never changes.
type Rows []string

// ParseRows returns the rows that a filter in CQL2 text selects.
func ParseRows(filter string) Rows {
	var rows Rows
	for _, term := range cqltext.Terms(filter) {
		rows = append(rows, termDigest(term))
	}
	slices.Sort(rows)
	return slices.Compact(rows)
}

func termDigest(term cqltext.Term) string {
	sum := sha256.Sum256([]byte(term.Key))
	return hex.EncodeToString(sum[:12])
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
