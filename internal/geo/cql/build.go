package cql

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The limits of a filter. They are much higher than programs need.
const (
	maxBytes  = 64 << 10 // of its text
	maxDepth  = 100      // nested parentheses, operators and arrays
	maxValues = 5000     // values and areas in the filter
)

// Schema says which names a filter can use, and how it writes coordinates.
type Schema struct {
	Properties []model.Property
	Geometry   string // name of the geometry
	EPSG       int    // code of the system of the filter's areas
	Degrees    bool   // the system is in degrees, so a box whose first longitude is greater than its second crosses the antimeridian
	NorthFirst bool   // northing or latitude comes first
	// LooseTimes accepts every form of a time that a layer can serve, such as one without a zone; see instant.Parse.
	// It is for requests. A filter in the configuration needs RFC 3339, so that every release reads it.
	LooseTimes bool
}

// Error says what is wrong with a filter, and where.
type Error struct {
	Character int // counted from 1
	Problem   string
}

func (e *Error) Error() string { return fmt.Sprintf("at character %d: %s", e.Character, e.Problem) }

// builder makes the tree for both forms of the language. The parsers pass it operands with their
// positions in the text.
type builder struct {
	schema Schema
	text   string
	values int
	depth  int
}

func newBuilder(text string, schema Schema) (*builder, error) {
	b := &builder{schema: schema, text: text}
	if len(text) > maxBytes {
		return nil, b.errorf(maxBytes, "the filter is longer than %d bytes", maxBytes)
	}
	return b, nil
}

// errorf returns an Error for a position in the text, which is counted in bytes from 0.
func (b *builder) errorf(at int, format string, args ...any) error {
	return &Error{utf8.RuneCountInString(b.text[:min(at, len(b.text))]) + 1, fmt.Sprintf(format, args...)}
}

// enter counts how deep the filter is nested. The caller must call leave afterwards.
func (b *builder) enter(at int) error {
	b.depth++
	if b.depth > maxDepth {
		return b.errorf(at, "more than %d levels inside each other", maxDepth)
	}
	return nil
}

func (b *builder) leave() { b.depth-- }

func (b *builder) count(at int) error {
	b.values++
	if b.values > maxValues {
		return b.errorf(at, "more than %d values", maxValues)
	}
	return nil
}

// operand is one side of a comparison: a property, the geometry, or a value.
type operand struct {
	at       int
	property *model.Property
	geometry bool
	folded   bool // it is in CASEI, so case is ignored
	value    any  // a string, int64, float64, json.Number, bool, day, instant or area
}

// Types for literals that are not plain JSON values.
type (
	dayLiteral     string
	instantLiteral string
	areaLiteral    struct{ orb.Geometry }
)

func (o operand) isValue() bool { return o.property == nil && !o.geometry }

// named returns the operand for a name.
func (b *builder) named(at int, name string) (operand, error) {
	for i := range b.schema.Properties {
		if p := &b.schema.Properties[i]; p.Name == name {
			if p.Type == "json" {
				return operand{}, b.errorf(at, "the property %q holds objects or arrays: features cannot be selected by it", name)
			}
			return operand{at: at, property: p}, nil
		}
	}
	if name == b.schema.Geometry {
		return operand{at: at, geometry: true}, nil
	}
	for _, p := range b.schema.Properties {
		if strings.EqualFold(p.Name, name) {
			return operand{}, b.errorf(at, "there is no property %q; there is %q", name, p.Name)
		}
	}
	return operand{}, b.errorf(at, "there is no property %q: texts stand in single quotes, and the collection's queryables list the properties", name)
}

func (b *builder) compared(operator Operator, left, right operand) (Node, error) {
	if left.isValue() {
		left, right = right, left
		operator = operator.mirrored()
	}
	if left.folded && (operator == Equal || operator == NotEqual) {
		match, err := b.folded(left, right)
		if err != nil || operator == Equal {
			return match, err
		}
		return match.negate(), nil
	}
	value, err := b.valueFor(left, right)
	if err != nil {
		return nil, err
	}
	if left.folded {
		text, _ := value.(string) // casei accepts only texts
		return &FoldedComparison{left.property.Name, left.property.Type, operator, strings.Map(foldCase, text)}, nil
	}
	return &Comparison{left.property.Name, left.property.Type, operator, value}, nil
}

// folded compares a property in CASEI with a text.
func (b *builder) folded(subject, literal operand) (Node, error) {
	value, err := b.valueFor(subject, literal)
	if err != nil {
		return nil, err
	}
	text, _ := value.(string) // casei accepts only texts
	return &Match{Property: subject.property.Name, Type: subject.property.Type, Pattern: literalPattern(text)}, nil
}

// casei returns an operand for which case is ignored.
func (b *builder) casei(at int, args []operand) (operand, error) {
	if len(args) != 1 {
		return operand{}, b.errorf(at, "CASEI takes one property or text")
	}
	one := args[0]
	if text, isText := one.value.(string); isText {
		one.value = strings.ToLower(text)
	} else if one.property == nil || !isTextual(one.property.Type) {
		return operand{}, b.errorf(one.at, "CASEI takes a text, or a property that has texts")
	}
	one.at = at
	one.folded = true
	return one, nil
}

// isTextual reports whether the values of a type are texts that can be compared with patterns.
func isTextual(propertyType string) bool {
	return slices.Contains([]string{"string", "time", "uuid"}, propertyType)
}

func (b *builder) between(subject, low, high operand) (Node, error) {
	from, err := b.compared(GreaterOrEqual, subject, low)
	if err != nil {
		return nil, err
	}
	to, err := b.compared(LessOrEqual, subject, high)
	return All{from, to}, err
}

func (b *builder) among(subject operand, list []operand) (Node, error) {
	if len(list) == 0 {
		return nil, b.errorf(subject.at, "IN needs at least one value")
	}
	if subject.folded {
		var matches Any
		for _, item := range list {
			match, err := b.folded(subject, item)
			if err != nil {
				return nil, err
			}
			matches = append(matches, match)
		}
		return matches, nil
	}
	a := &Among{keys: make(map[any]bool, len(list))}
	for _, item := range list {
		value, err := b.valueFor(subject, item)
		if err != nil {
			return nil, err
		}
		a.Values = append(a.Values, value)
		a.keys[keyOf(value, subject.property.Type)] = true
	}
	a.Property = subject.property.Name
	a.Type = subject.property.Type
	return a, nil
}

func (b *builder) like(subject, pattern operand) (Node, error) {
	text, isText := pattern.value.(string)
	switch {
	case subject.property == nil:
		return nil, b.errorf(subject.at, "LIKE compares a property with a pattern")
	case !isText:
		return nil, b.errorf(pattern.at, "LIKE needs a pattern in single quotes")
	case !isTextual(subject.property.Type):
		return nil, b.errorf(subject.at, "%q is not a text: LIKE cannot compare it", subject.property.Name)
	case strings.ContainsRune(text, 0):
		return nil, b.errorf(pattern.at, "a text has no character NUL")
	}
	if subject.property.Type == "uuid" {
		text = strings.ToLower(text)
	}
	parsed := parsePattern(text, subject.folded)
	return &Match{Property: subject.property.Name, Type: subject.property.Type, Pattern: parsed}, b.count(pattern.at)
}

func (b *builder) isNull(subject operand) (Node, error) {
	switch {
	case subject.geometry:
		return &Presence{}, nil
	case subject.property == nil:
		return nil, b.errorf(subject.at, "IS NULL asks for a property")
	}
	return &Presence{Property: subject.property.Name}, nil
}

func (b *builder) intersects(left, right operand) (Node, error) {
	if left.isValue() {
		left, right = right, left
	}
	if !left.geometry {
		return nil, b.errorf(left.at, "S_INTERSECTS compares the geometry, which is called %q here", b.schema.Geometry)
	}
	area, isArea := right.value.(areaLiteral)
	if !isArea {
		return nil, b.errorf(right.at, "S_INTERSECTS needs an area like POINT(7 51), POLYGON((…)) or BBOX(5,47,15,55)")
	}
	var parts Any
	for _, single := range singles(area.Geometry) {
		if err := b.count(right.at); err != nil {
			return nil, err
		}
		parts = append(parts, newIntersects(single, false))
	}
	if len(parts) == 1 {
		return parts[0], nil
	}
	return parts, nil
}

// valueFor converts a value to the type of the property with which it is compared.
func (b *builder) valueFor(subject, literal operand) (any, error) {
	switch {
	case subject.geometry:
		return nil, b.errorf(subject.at, "a geometry is compared with S_INTERSECTS or IS NULL")
	case subject.property == nil:
		return nil, b.errorf(subject.at, "one side of a comparison must be a property")
	case !literal.isValue():
		return nil, b.errorf(literal.at, "a property is compared with a value, not with another property")
	}
	if text, isText := literal.value.(string); isText && strings.ContainsRune(text, 0) {
		return nil, b.errorf(literal.at, "a text has no character NUL")
	}
	value, must := b.typed(subject.property.Type, literal.value)
	if must != "" {
		return nil, b.errorf(literal.at, "%q is compared with %s", subject.property.Name, must)
	}
	return value, b.count(literal.at)
}

// typed converts a literal to a property's type. If that is not possible, must says which kind of
// value is expected.
func (b *builder) typed(propertyType string, literal any) (value any, must string) {
	text, isText := literal.(string)
	switch propertyType {
	case "integer", "number":
		switch literal.(type) {
		case int64, float64, json.Number:
			return literal, ""
		}
		return nil, "a number, without quotes"
	case "boolean":
		switch literal {
		case true, int64(1): // QGIS writes 1 and 0 for true and false
			return true, ""
		case false, int64(0):
			return false, ""
		}
		return nil, "TRUE or FALSE"
	case "date":
		if day, isDay := literal.(dayLiteral); isDay {
			text = string(day)
			isText = true
		}
		day, err := time.Parse(time.DateOnly, text)
		if !isText || err != nil {
			return nil, "a day like DATE('2026-01-31')"
		}
		return day, ""
	case "datetime":
		if at, isInstant := literal.(instantLiteral); isInstant {
			text = string(at)
			isText = true
		}
		at, ok := b.parseTime(text)
		if !isText || !ok {
			return nil, "a time like TIMESTAMP('2026-01-31T12:00:00Z')"
		}
		return time.UnixMicro(at.UnixMicro()).UTC(), ""
	case "uuid":
		text = strings.ToLower(text)
	}
	if !isText {
		return nil, "a text in single quotes"
	}
	return text, ""
}

func (b *builder) parseTime(text string) (at time.Time, ok bool) {
	if b.schema.LooseTimes {
		at, _, ok = instant.Parse(text)
		return at, ok
	}
	at, err := time.Parse(time.RFC3339, text)
	return at, err == nil
}

// number reads a number of JSON or CQL2. No digit is lost.
func (b *builder) number(at int, text string) (operand, error) {
	value, ok := ParseNumber(text)
	if !ok {
		return operand{}, b.errorf(at, badNumber, text)
	}
	return operand{at: at, value: value}, nil
}

const badNumber = "%s is not a number, or too large"
