package pairing

import (
	"bytes"
	"slices"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// minUnpadded is how many codes of a column must lose their leading zeros for a sign. Fewer may be corrections.
const minUnpadded = 3

// losesZeros reports whether a code such as "01067" becomes 1067 or 1067.0, as in a spreadsheet. Quotes are ignored.
func losesZeros(was, is []byte) bool {
	was = bytes.Trim(was, `"`)
	if len(was) == 0 || was[0] != '0' {
		return false
	}
	is = bytes.TrimSuffix(bytes.Trim(is, `"`), []byte(".0"))
	isShorter := len(is) > 0 && len(is) < len(was)
	return isShorter && bytes.Equal(bytes.TrimLeft(was, "0"), bytes.TrimLeft(is, "0"))
}

// lostZeros returns a clause for each column whose codes lose their leading zeros, and the new features with these codes.
func (m *matcher) lostZeros(t *tally) (clauses []string, features []int32) {
	add := func(name string, unpadded []int32) {
		if len(unpadded) < minUnpadded {
			return
		}
		clause := quantity.Number(len(unpadded)) + " codes lose their leading zeros in " + name
		if !slices.Contains(clauses, clause) { // the id column may be a property too
			clauses = append(clauses, clause)
		}
		features = append(features, unpadded...)
	}
	for column, count := range t.columns {
		add(m.columns[column].Name, count.unpadded)
	}
	add(m.next.idName(), t.unpaddedIDs)
	return clauses, features
}
