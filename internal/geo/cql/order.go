package cql

// Key converts a property's value, as Feature returns it, into a key for CompareSortValues. It returns nil for null and for a
// value that does not fit the property's type.
func Key(value any, propertyType string) any { return keyOf(value, propertyType) }

// CompareSortValues compares the keys of two features in the same way as filters do. Null comes last in both directions.
func CompareSortValues(a, b any, descending bool) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	}
	order, _ := compare(a, b) // keys of one property are comparable
	if descending {
		return -order
	}
	return order
}
