package cql

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"strings"
	"time"
	"unsafe"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
)

// Feature is a feature in memory for which a filter is evaluated.
type Feature interface {
	// Value returns a property as the feature shows it: nil for null, or a string, int64, float64, json.Number or bool.
	// Dates and times are strings. Values of other types are never equal to anything.
	Value(property string) any
	// HasGeometry reports whether the feature has a geometry.
	HasGeometry() bool
	// Meets reports whether the geometry and an area have a point in common.
	Meets(area *planar.Area) bool
}

// Holds reports whether the filter selects a feature.
func (f *Filter) Holds(feature Feature) bool { return f.Root.Holds(feature) }

// Holds implements Node.
func (a All) Holds(f Feature) bool {
	for _, node := range a {
		if !node.Holds(f) {
			return false
		}
	}
	return true
}

// Holds implements Node.
func (a Any) Holds(f Feature) bool {
	for _, node := range a {
		if node.Holds(f) {
			return true
		}
	}
	return false
}

// Holds implements Node.
func (c *Comparison) Holds(f Feature) bool {
	order, comparable := compare(keyOf(f.Value(c.Property), c.Type), keyOf(c.Value, c.Type))
	return comparable && c.Operator.accepts(order)
}

// accepts reports whether the operator is true for two values in this order, which is negative if the first is smaller.
func (o Operator) accepts(order int) bool {
	switch o {
	case Equal:
		return order == 0
	case NotEqual:
		return order != 0
	case Less:
		return order < 0
	case Greater:
		return order > 0
	case LessOrEqual:
		return order <= 0
	}
	return order >= 0
}

// Holds implements Node.
func (a *Among) Holds(f Feature) bool {
	key := keyOf(f.Value(a.Property), a.Type)
	return key != nil && a.keys[key] != a.Not
}

// Holds implements Node.
func (m *Match) Holds(f Feature) bool {
	text, isText := keyOf(f.Value(m.Property), m.Type).(string)
	return isText && m.Pattern.matches(text) != m.Not
}

// Holds implements Node.
func (p *Presence) Holds(f Feature) bool {
	if p.Property == "" {
		return f.HasGeometry() == p.Not
	}
	return (f.Value(p.Property) != nil) == p.Not
}

// Holds implements Node.
func (m *Intersects) Holds(f Feature) bool {
	return f.HasGeometry() && f.Meets(m.Prepared()) != m.Not
}

// Holds implements Node.
func (d *During) Holds(f Feature) bool {
	value := f.Value(d.Property)
	if value == nil {
		return !d.Not
	}
	text, _ := value.(string)
	from, to, ok := instant.Parse(text)
	if !ok {
		return false
	}
	inside := (d.From.IsZero() || !to.Before(d.From)) && (d.To.IsZero() || !from.After(d.To))
	return inside != d.Not
}

// StringTest returns a function that decides a condition on a property of type string from the bytes of its value, which is
// faster than Holds. The condition is not true for a value that is no string. For other conditions, test is nil.
func StringTest(node Node) (property string, test func(value []byte) bool) {
	switch n := node.(type) {
	case *Comparison:
		if text, isText := n.Value.(string); isText && n.Type == "string" {
			literal := []byte(text)
			return n.Property, func(value []byte) bool { return n.Operator.accepts(bytes.Compare(value, literal)) }
		}
	case *Among:
		if n.Type == "string" {
			return n.Property, func(value []byte) bool { return n.keys[string(value)] != n.Not }
		}
	case *Match:
		if n.Type == "string" {
			return n.Property, func(value []byte) bool { return n.Pattern.matches(withoutCopy(value)) != n.Not }
		}
	}
	return "", nil
}

// withoutCopy returns bytes as a string, which must not outlive them. Copying a long text takes longer than searching it.
func withoutCopy(text []byte) string {
	return unsafe.String(unsafe.SliceData(text), len(text)) //nolint:gosec // Pattern.matches only reads it
}

// moment is a time in microseconds since 1970, which is the precision of databases.
type moment int64

// keyOf converts a value of a property's type into a key, so that equal values have keys that are equal by ==. It returns
// nil for a value that does not fit the type.
func keyOf(value any, propertyType string) any {
	switch v := value.(type) {
	case string:
		if propertyType == "string" {
			return value // converting v would allocate
		}
		return textKey(v, propertyType)
	case time.Time:
		return moment(v.UnixMicro())
	case bool:
		if propertyType == "boolean" {
			return v
		}
	case int64:
		if isNumeric(propertyType) {
			return value
		}
	case float64:
		switch {
		case !isNumeric(propertyType) || math.IsNaN(v) || math.IsInf(v, 0):
		case v == math.Trunc(v) && v >= -(1<<63) && v < 1<<63:
			return int64(v)
		default:
			return value
		}
	case json.Number:
		if isNumeric(propertyType) {
			return decimalKey(v)
		}
	}
	return nil
}

func textKey(text, propertyType string) any {
	switch propertyType {
	case "date", "datetime":
		at, _, ok := instant.Parse(text)
		if !ok {
			return nil
		}
		if propertyType == "date" {
			at = at.UTC().Truncate(24 * time.Hour)
		}
		return moment(at.UnixMicro())
	case "integer", "number", "boolean":
		return nil
	case "uuid":
		return strings.ToLower(text)
	}
	return text
}

func isNumeric(propertyType string) bool {
	return propertyType == "integer" || propertyType == "number"
}

// compare returns the order of two keys, or false if they are null or of different kinds. Comparing strings by their
// UTF-8 bytes gives the order of code points.
func compare(a, b any) (int, bool) {
	switch a := a.(type) {
	case string:
		b, ok := b.(string)
		return strings.Compare(a, b), ok
	case moment:
		b, ok := b.(moment)
		return cmp.Compare(a, b), ok
	case bool:
		b, ok := b.(bool)
		switch {
		case a == b:
			return 0, ok
		case b: // FALSE comes before TRUE
			return -1, ok
		}
		return 1, ok
	}
	return compareNumbers(a, b)
}
