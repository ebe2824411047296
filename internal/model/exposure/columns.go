package exposure

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Pseudo-columns begin with a control character, which no column name contains.
const (
	pseudo         = "\t"
	geometryPrefix = pseudo + "geometry "
	// OtherColumns stands for all columns of a source that are not named.
	OtherColumns = pseudo + "*"
	// FeatureIDs stands for the ids that a source gives its features itself, such as a primary key.
	FeatureIDs = pseudo + "id"
)

// Geometry returns the pseudo-column of a geometry that is read from the named columns. Without names it is the
// source's only geometry.
func Geometry(from ...string) string {
	return geometryPrefix + strings.TrimSpace(strings.Join(from, " "))
}

// Columns is a sorted set of column names and pseudo-columns.
type Columns []string

// NewColumns returns the set of the given columns.
func NewColumns(names ...string) Columns {
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

func isNamed(column string) bool { return !strings.HasPrefix(column, pseudo) }

// Named returns the columns that are not pseudo-columns.
func (c Columns) Named() []string {
	return slices.DeleteFunc(slices.Clone(c), func(column string) bool { return !isNamed(column) })
}

// Contains reports whether the column or pseudo-column itself is in the set.
func (c Columns) Contains(column string) bool {
	_, found := slices.BinarySearch(c, column)
	return found
}

// HasGeometry reports whether the set contains a geometry.
func (c Columns) HasGeometry() bool {
	return slices.ContainsFunc(c, func(column string) bool { return strings.HasPrefix(column, geometryPrefix) })
}

// has reports whether the set certainly includes a column.
func (c Columns) has(column string) bool {
	return c.Contains(column) || (isNamed(column) && c.Contains(OtherColumns))
}

// mayHave reports whether the set may include a column. Names can be case-insensitive or in another form of Unicode,
// and a geometry or an id can be read under several names.
func (c Columns) mayHave(column string) bool {
	if c.has(column) {
		return true
	}
	if !isNamed(column) {
		return column != OtherColumns
	}
	return slices.ContainsFunc(c, func(name string) bool { return strings.EqualFold(norm.NFC.String(name), norm.NFC.String(column)) })
}

// possiblyShared returns the columns of c that the other set may include.
func (c Columns) possiblyShared(other Columns) Columns {
	shared := slices.DeleteFunc(slices.Clone(c), func(column string) bool { return !other.mayHave(column) })
	if c.Contains(OtherColumns) {
		return NewColumns(append(shared, other.Named()...)...)
	}
	return shared
}
