package datasetinfo

import "slices"

// Time names the columns that say when a feature is valid. Start and End are equal if features have one instant. If one of
// them is empty, or a feature has no value in it, the feature's period is open on that side.
type Time struct {
	Start, End string
	// Optional means that the key accepted any value in earlier releases. If its column cannot be used, that is a warning,
	// and the layer behaves as without the key.
	Optional bool `json:",omitempty"`
}

// Columns returns the distinct columns.
func (t Time) Columns() []string {
	return slices.DeleteFunc(slices.Compact([]string{t.Start, t.End}), func(name string) bool { return name == "" })
}

// String returns the columns as the configuration writes them, or "" for the zero value.
func (t Time) String() string {
	switch {
	case t.Start == t.End:
		return t.Start
	case t.End == "":
		return "from " + t.Start
	case t.Start == "":
		return "until " + t.End
	}
	return t.Start + " to " + t.End
}

// IsTimeType reports whether a property of this type can be a time column.
func IsTimeType(propertyType string) bool {
	return propertyType == "date" || propertyType == "datetime"
}
