package datachange

import (
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/model"
)

// ColumnChanges says how the columns change that a layer publishes. It has names and counts, never values.
type ColumnChanges struct {
	Added   []string        `json:"added"`
	Removed []string        `json:"removed"`
	Renamed []RenamedColumn `json:"renamed"`
	Retyped []RetypedColumn `json:"retyped"`
	// Changed has the number of features, moved ones too, that get another value, by the column's new name.
	Changed map[string]int `json:"changed"`
	// Emptied are the columns that lose more than half of their values.
	Emptied []string `json:"emptied,omitempty"`
	// Unpublished are new in the file, and not among the layer's properties.
	Unpublished []string `json:"unpublished,omitempty"`
}

// RenamedColumn has the same values under another name.
type RenamedColumn struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// RetypedColumn gets another type.
type RetypedColumn struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
}

// MarshalJSON writes empty lists as [], never as null.
func (c ColumnChanges) MarshalJSON() ([]byte, error) {
	type plain ColumnChanges
	c.Added = nonNil(c.Added)
	c.Removed = nonNil(c.Removed)
	c.Renamed = nonNil(c.Renamed)
	c.Retyped = nonNil(c.Retyped)
	if c.Changed == nil {
		c.Changed = map[string]int{}
	}
	return json.Marshal(plain(c))
}

func nonNil[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// DiffColumns compares two lists of columns by their names and types.
func DiffColumns(before, after []model.Property) ColumnChanges {
	var c ColumnChanges
	types := make(map[string]string, len(before))
	for _, p := range before {
		types[p.Name] = p.Type
	}
	for _, p := range after {
		if earlier, found := types[p.Name]; !found {
			c.Added = append(c.Added, p.Name)
		} else if earlier != p.Type {
			c.Retyped = append(c.Retyped, RetypedColumn{Name: p.Name, From: earlier, To: p.Type})
		}
		delete(types, p.Name)
	}
	for _, p := range before {
		if _, left := types[p.Name]; left {
			c.Removed = append(c.Removed, p.Name)
		}
	}
	return c
}

// Rewritten reports whether a column changes nearly everywhere, as one does that each export writes anew: in nine of ten
// features that stay, of 20 or more.
func Rewritten(changed, features int) bool { return features >= 20 && 10*changed >= 9*features }
