package geo

import (
	"encoding/json"
	"strings"
)

// Sort is one property by which features are sorted. Features without a value come last in both directions. Texts are
// compared by code point, as in filters.
type Sort struct {
	Property   string
	Descending bool
}

// Order returns the name of the query's order for cursors. It consists of the properties by which the query sorts, and
// the key of the layer, which decides between equal values.
func (q Query) Order(key string) string {
	if len(q.Sort) == 0 {
		return key
	}
	var b strings.Builder
	for _, by := range q.Sort {
		sign := byte('+')
		if by.Descending {
			sign = '-'
		}
		b.WriteByte(sign)
		b.WriteString(by.Property)
		b.WriteByte(',')
	}
	return b.String() + key
}

// SortKey is the position of a feature in a sorted order: its values of the sorting properties as the source writes them,
// with nil for null, and then its value of the layer's key.
type SortKey []*string

// String returns the key as the value of a cursor.
func (p SortKey) String() string {
	// Marshalling strings cannot fail.
	text, _ := json.Marshal(p)
	return string(text)
}

// ParseSortKey reads the result of String for an order by this number of properties. If it fails, the error is ErrCursor.
func ParseSortKey(text string, properties int) (SortKey, error) {
	var p SortKey
	if json.Unmarshal([]byte(text), &p) != nil || len(p) != properties+1 || p[properties] == nil {
		return nil, ErrCursor
	}
	return p, nil
}
