package index

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// summary is what is known about the properties of some features.
type summary struct {
	Columns []*column // in the order in which they first appear
	// Irregular says that some feature does not have exactly these properties in this order.
	Irregular bool
	// FindsFractions means that the columns have Fraction, so that 10.0 can pass as an integer.
	FindsFractions bool `json:",omitempty"`

	byName  map[string]*column
	present []*column // those of the feature that is being added
	values  [][]byte
	round   int
}

// column is what is known about one property.
type column struct {
	Name     string
	Declared string // the type that the reader named, or empty
	Seen     seen
	Bits     int  // that its whole numbers need, if more than 32
	Mixed    bool // it has objects, or lists that do not consist of texts
	// Fraction is the first feature, counted from 1, with a value of kindNumber that equals no 64-bit integer.
	Fraction int `json:",omitempty"`

	round int // the last call of add that met it
}

// column returns what is known about a property, which is nothing if no feature has it.
func (s *summary) column(name string) *column {
	if c := s.byName[name]; c != nil {
		return c
	}
	return &column{}
}

// ensure returns a column, which it adds if it is new.
func (s *summary) ensure(name []byte) *column {
	c := s.byName[string(name)]
	if c == nil {
		if s.byName == nil {
			s.byName = make(map[string]*column)
		}
		c = &column{Name: string(name)}
		s.byName[c.Name] = c
		s.Columns = append(s.Columns, c)
		s.Irregular = s.Irregular || s.round > 1 // earlier features lack it
	}
	return c
}

// declare records the columns that a reader names.
func (s *summary) declare(columns []model.Property) {
	known := len(s.Columns)
	for _, p := range columns {
		if c := s.ensure([]byte(p.Name)); c.Declared == "" {
			c.Declared = p.Type
		}
	}
	s.Irregular = s.Irregular || (s.round > 0 && len(s.Columns) > known)
}

// add records the properties of a feature. If one of them occurs twice, it records no value and returns false.
func (s *summary) add(feature int, object []byte) bool {
	s.round++
	s.present = s.present[:0]
	s.values = s.values[:0]
	for name, value := range rawjson.Members(object) {
		var c *column
		if at := len(s.present); at < len(s.Columns) && s.Columns[at].Name == string(name) {
			c = s.Columns[at]
		} else {
			c = s.ensure(name)
		}
		if c.round == s.round {
			return false
		}
		c.round = s.round
		s.present = append(s.present, c)
		s.values = append(s.values, value)
	}
	s.Irregular = s.Irregular || !slices.Equal(s.present, s.Columns)
	for i, c := range s.present {
		c.add(feature, s.values[i], s.FindsFractions)
	}
	return true
}

// hasExactly reports whether every feature has these properties in this order, and no others.
func (s *summary) hasExactly(names []string) bool {
	return !s.Irregular && slices.EqualFunc(s.Columns, names, func(c *column, name string) bool { return c.Name == name })
}

// all returns the properties with the types that fit.
func (s *summary) all() []model.Property {
	properties := make([]model.Property, len(s.Columns))
	for i, c := range s.Columns {
		properties[i] = model.Property{Name: c.Name, Type: c.propertyType()}
	}
	return properties
}

// HasDeclaredTypes reports whether the values of each column fit the type that the reader named, if it named one.
func (x *Index) HasDeclaredTypes() bool {
	return !slices.ContainsFunc(x.meta.Summary.Columns, func(c *column) bool { return c.Declared != "" && c.propertyType() != c.Declared })
}

// propertyType returns the declared type, unless there is none or a value does not fit it.
func (c *column) propertyType() string {
	if c.Declared == "" || c.misfit(c.Declared) != kindNull {
		return c.Seen.natural()
	}
	return c.Declared
}

func (c *column) add(feature int, value []byte, findFractions bool) {
	k := kindOf(value)
	if c.Seen[k] == 0 {
		c.Seen[k] = feature + 1
	}
	switch {
	case k == kindInteger && len(value) >= len("2147483648"):
		c.Bits = max(c.Bits, bitsOf(value))
	case k == kindNumber && findFractions && c.Fraction == 0:
		if digits, ok := integerDigits(value); ok {
			c.Bits = max(c.Bits, bitsOf(digits))
		} else {
			c.Fraction = feature + 1
		}
	case k == kindCompound:
		c.Mixed = c.Mixed || !isTextList(value)
	}
}

// integerDigits returns a JSON number such as 10.0 or 1.5e3 as a 64-bit integer, if it is exactly one.
func integerDigits(number []byte) ([]byte, bool) {
	const maxDigits = 19
	mantissa, exponent, scaled := strings.Cut(strings.ToLower(string(number)), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	fraction = strings.TrimRight(fraction, "0")
	shift := 0
	if scaled {
		shift, _ = strconv.Atoi(exponent) // it saturates
	}
	if shift < len(fraction) || shift > maxDigits {
		return nil, false
	}
	digits := whole + fraction + strings.Repeat("0", shift-len(fraction))
	_, err := strconv.ParseInt(digits, 10, 64)
	return []byte(digits), err == nil
}

// bitsOf returns how many bits a whole number needs: 32, 53 or 64.
func bitsOf(value []byte) int {
	const exact = 1 << 53
	number, err := strconv.ParseInt(string(value), 10, 64)
	switch {
	case err != nil || number > exact || number < -exact:
		return 64
	case number < math.MinInt32 || number > math.MaxInt32:
		return 53
	}
	return 32
}

// misfit returns a kind of the column's values that a type cannot hold, or kindNull.
func (c *column) misfit(declared string) kind {
	for k := kindText; k < kinds; k++ {
		if c.Seen[k] > 0 && !holds(declared, k) {
			return k
		}
	}
	return kindNull
}

// hasTextLists reports whether all values are lists of texts, or null.
func (c *column) hasTextLists() bool {
	return !c.Mixed && c.Seen[kindCompound] > 0 && slices.Max(c.Seen[kindText:kindCompound]) == 0
}

// kind is the kind of a property's value.
type kind int

const (
	kindNull kind = iota
	kindText
	kindDate
	kindDateTime
	kindInteger
	kindNumber
	kindBoolean
	kindCompound
	kinds
)

// String returns the kind's name for messages.
func (k kind) String() string {
	return [kinds]string{"null", "string", "date", "datetime", "integer", "number", "boolean", "object or array"}[k]
}

// seen has, for each kind, the first feature whose value of a property is of that kind. Features are counted
// from 1; 0 means that there is none.
type seen [kinds]int

// isTextList reports whether a value is a list of texts. An empty list does not count, because it could be a
// list of anything.
func isTextList(value []byte) bool {
	if value[0] != '[' || len(value) == len("[]") {
		return false
	}
	for element := range rawjson.Elements(value) {
		if !rawjson.IsString(element) {
			return false
		}
	}
	return true
}

func kindOf(value []byte) kind {
	switch value[0] {
	case 'n':
		return kindNull
	case 't', 'f':
		return kindBoolean
	case '{', '[':
		return kindCompound
	case '"':
		return textKind(rawjson.Text(value))
	}
	for _, c := range value {
		if c == '.' || c == 'e' || c == 'E' {
			return kindNumber
		}
	}
	return kindInteger
}

func textKind(text []byte) kind {
	// This quick check comes first, because most strings are not dates.
	if len(text) < len(time.DateOnly) || text[4] != text[7] || (text[4] != '-' && text[4] != '/') {
		return kindText
	}
	_, _, ok := instant.Parse(string(text))
	switch {
	case !ok:
		return kindText
	case len(text) == len(time.DateOnly):
		return kindDate
	}
	return kindDateTime
}

// natural returns the property type that fits all values of a property.
func (s *seen) natural() string {
	has := func(k kind) bool { return s[k] > 0 }
	text := has(kindText)
	day := has(kindDate)
	at := has(kindDateTime)
	whole := has(kindInteger)
	number := has(kindNumber)
	boolean := has(kindBoolean)
	texts := text || day || at
	numbers := whole || number
	switch {
	case has(kindCompound), texts && (numbers || boolean), numbers && boolean:
		return "json"
	case number:
		return "number"
	case whole:
		return "integer"
	case boolean:
		return "boolean"
	case text || !texts: // a property that is always null could have any type
		return "string"
	case at:
		return "datetime"
	}
	return "date"
}
