package cql

import (
	"strconv"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/syntax/cqltext"
)

// ParseText reads a filter in CQL2 text. Its errors are of type *Error.
func ParseText(text string, schema Schema) (*Filter, error) {
	b, err := newBuilder(text, schema)
	if err != nil {
		return nil, err
	}
	p := &textParser{builder: b}
	if err := p.advance(); err != nil {
		return nil, err
	}
	root, err := p.either()
	if err != nil {
		return nil, err
	}
	if p.token.Kind != cqltext.End {
		return nil, p.unexpected("AND, OR or the end")
	}
	return &Filter{root, schema.EPSG}, nil
}

type textParser struct {
	*builder

	token cqltext.Token // the next token
}

// advance reads the next token.
func (p *textParser) advance() error {
	var err error
	p.token, err = cqltext.Next(p.text, p.token.End)
	if err != nil {
		return p.errorf(p.token.At, "%v", err)
	}
	return nil
}

func (p *textParser) unexpected(wanted string) error {
	if p.token.Kind == cqltext.End {
		return p.errorf(p.token.At, "the filter ends where %s should stand", wanted)
	}
	return p.errorf(p.token.At, "%s should stand here, not %s", wanted, p.token.Excerpt(p.text))
}

// take skips a sign, which must be the next token.
func (p *textParser) take(sign string) error {
	if !p.token.IsSign(sign) {
		return p.unexpected(sign)
	}
	return p.advance()
}

// skip skips a keyword, if it is the next token.
func (p *textParser) skip(keyword string) (bool, error) {
	if !p.token.IsWord(keyword) {
		return false, nil
	}
	return true, p.advance()
}

// either reads conditions that are joined by OR.
func (p *textParser) either() (Node, error) {
	parts, err := p.joined("OR", func() (Node, error) {
		parts, err := p.joined("AND", p.negated)
		if len(parts) == 1 {
			return parts[0], err
		}
		return All(parts), err
	})
	if len(parts) == 1 {
		return parts[0], err
	}
	return Any(parts), err
}

func (p *textParser) joined(keyword string, read func() (Node, error)) ([]Node, error) {
	var parts []Node
	for {
		part, err := read()
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
		if more, err := p.skip(keyword); !more || err != nil {
			return parts, err
		}
	}
}

func (p *textParser) negated() (Node, error) {
	if err := p.enter(p.token.At); err != nil {
		return nil, err
	}
	defer p.leave()
	not, err := p.skip("NOT")
	if err != nil {
		return nil, err
	}
	if not {
		node, err := p.negated()
		if err != nil {
			return nil, err
		}
		return node.negate(), nil
	}
	if !p.token.IsSign("(") {
		return p.predicate()
	}
	if err := p.advance(); err != nil {
		return nil, err
	}
	node, err := p.either()
	if err != nil {
		return nil, err
	}
	return node, p.take(")")
}

// predicate reads one comparison.
func (p *textParser) predicate() (Node, error) {
	if p.token.IsWord("S_INTERSECTS") && p.token.IsCall(p.text) {
		return p.meeting()
	}
	subject, err := p.operand()
	if err != nil {
		return nil, err
	}
	if p.token.Kind == cqltext.Sign {
		operator := Operator(p.token.Text)
		switch operator {
		case Equal, NotEqual, Less, Greater, LessOrEqual, GreaterOrEqual:
			if err := p.advance(); err != nil {
				return nil, err
			}
			value, err := p.operand()
			if err != nil {
				return nil, err
			}
			return p.compared(operator, subject, value)
		}
	}
	if constant, isBool := subject.value.(bool); isBool {
		return truth(constant), nil
	}
	if is, err := p.skip("IS"); is || err != nil {
		if err != nil {
			return nil, err
		}
		return p.nullness(subject)
	}
	not, err := p.skip("NOT")
	if err != nil {
		return nil, err
	}
	node, err := p.advanced(subject)
	if err != nil || !not {
		return node, err
	}
	return node.negate(), nil
}

// nullness reads the text after IS.
func (p *textParser) nullness(subject operand) (Node, error) {
	not, err := p.skip("NOT")
	if err != nil {
		return nil, err
	}
	if null, err := p.skip("NULL"); err != nil {
		return nil, err
	} else if !null {
		return nil, p.unexpected("NULL")
	}
	node, err := p.isNull(subject)
	if err != nil || !not {
		return node, err
	}
	return node.negate(), nil
}

// advanced reads LIKE, BETWEEN or IN, with the values after it.
func (p *textParser) advanced(subject operand) (Node, error) {
	switch {
	case p.token.IsWord("LIKE"):
		values, err := p.operands(1, "")
		if err != nil {
			return nil, err
		}
		return p.like(subject, values[0])
	case p.token.IsWord("BETWEEN"):
		values, err := p.operands(2, "AND")
		if err != nil {
			return nil, err
		}
		return p.between(subject, values[0], values[1])
	case p.token.IsWord("IN"):
		if err := p.advance(); err != nil {
			return nil, err
		}
		values, err := p.list()
		if err != nil {
			return nil, err
		}
		return p.among(subject, values)
	}
	return nil, p.unexpected("=, <>, <, >, <=, >=, LIKE, BETWEEN, IN or IS NULL")
}

// operands skips a keyword and reads the given number of operands, with another keyword between them.
func (p *textParser) operands(count int, keyword string) ([]operand, error) {
	var all []operand
	if err := p.advance(); err != nil {
		return nil, err
	}
	for len(all) < count {
		if len(all) > 0 {
			if found, err := p.skip(keyword); err != nil {
				return nil, err
			} else if !found {
				return nil, p.unexpected(keyword)
			}
		}
		one, err := p.operand()
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

// list reads operands in parentheses.
func (p *textParser) list() ([]operand, error) {
	var all []operand
	err := p.each(func() error {
		one, err := p.operand()
		all = append(all, one)
		return err
	})
	return all, err
}

// each reads a list in parentheses, and calls item for each of its elements.
func (p *textParser) each(item func() error) error {
	if err := p.take("("); err != nil {
		return err
	}
	for {
		if err := item(); err != nil {
			return err
		}
		if !p.token.IsSign(",") {
			return p.take(")")
		}
		if err := p.advance(); err != nil {
			return err
		}
	}
}

func (p *textParser) meeting() (Node, error) {
	at := p.token.At
	if err := p.advance(); err != nil {
		return nil, err
	}
	sides, err := p.list()
	if err != nil {
		return nil, err
	}
	if len(sides) != 2 {
		return nil, p.errorf(at, "S_INTERSECTS compares two geometries")
	}
	return p.intersects(sides[0], sides[1])
}

// operand reads a property or a value. Words such as date are only keywords if a parenthesis follows, because QGIS writes
// properties with such names without quotes.
func (p *textParser) operand() (operand, error) {
	t := p.token
	switch {
	case t.Kind == cqltext.Number:
		one, err := p.number(t.At, t.Text)
		if err != nil {
			return one, err
		}
		return one, p.advance()
	case t.IsSign("("), t.IsSign("-"):
		return p.signed(false)
	case t.Kind == cqltext.String:
		return operand{at: t.At, value: t.Text}, p.advance()
	case t.Kind == cqltext.Word && p.token.IsCall(p.text):
		return p.call()
	case t.IsWord("TRUE"), t.IsWord("FALSE"):
		return operand{at: t.At, value: strings.EqualFold(t.Text, "TRUE")}, p.advance()
	case t.IsWord("NULL"):
		return operand{}, p.errorf(t.At, "nothing equals NULL: use IS NULL or IS NOT NULL")
	case t.Kind == cqltext.Word, t.Kind == cqltext.Name:
		one, err := p.named(t.At, t.Text)
		if err != nil {
			return one, err
		}
		return one, p.advance()
	}
	return operand{}, p.unexpected("a property or a value")
}

// signed reads a number that may be in parentheses, with a minus before any of them. QGIS writes -5 as ( - (5)).
func (p *textParser) signed(negative bool) (operand, error) {
	t := p.token
	if err := p.enter(t.At); err != nil {
		return operand{}, err
	}
	defer p.leave()
	if t.Kind == cqltext.Number {
		text := t.Text
		if negative {
			text = strings.TrimPrefix("-"+strings.TrimPrefix(text, "+"), "--")
		}
		one, err := p.number(t.At, text)
		if err != nil {
			return one, err
		}
		return one, p.advance()
	}
	if !t.IsSign("(") && !t.IsSign("-") {
		return operand{}, p.unexpected("a number")
	}
	if err := p.advance(); err != nil {
		return operand{}, err
	}
	one, err := p.signed(negative != t.IsSign("-"))
	if err != nil || t.IsSign("-") {
		return one, err
	}
	return one, p.take(")")
}

// call reads a value that is written like a function call.
func (p *textParser) call() (operand, error) {
	t := p.token
	name := strings.ToUpper(t.Text)
	if err := p.advance(); err != nil {
		return operand{}, err
	}
	switch name {
	case "DATE", "TIMESTAMP":
		values, err := p.list()
		if err != nil {
			return operand{}, err
		}
		text, isText := values[0].value.(string)
		if len(values) != 1 || !isText {
			return operand{}, p.errorf(t.At, "%s needs one text in single quotes", name)
		}
		if name == "DATE" {
			return operand{at: t.At, value: dayLiteral(text)}, nil
		}
		return operand{at: t.At, value: instantLiteral(text)}, nil
	case "CASEI":
		values, err := p.list()
		if err != nil {
			return operand{}, err
		}
		return p.casei(t.At, values)
	case "BBOX":
		var numbers []float64
		err := p.each(func() error {
			number, err := p.coordinate()
			numbers = append(numbers, number)
			return err
		})
		if err != nil {
			return operand{}, err
		}
		return p.box(t.At, numbers)
	}
	if _, err := p.skip("Z"); err != nil { // heights follow, which are ignored
		return operand{}, err
	}
	geometry, err := p.geometry(t.At, name)
	if err != nil {
		return operand{}, err
	}
	return p.area(t.At, geometry)
}

// geometry reads the content of the parentheses in well-known text.
func (p *textParser) geometry(at int, name string) (orb.Geometry, error) {
	switch name {
	case "POINT":
		points, err := p.positions()
		if err == nil && len(points) != 1 {
			err = p.errorf(at, "a point has one position")
		}
		if err != nil {
			return nil, err
		}
		return points[0], nil
	case "LINESTRING":
		points, err := p.positions()
		return orb.LineString(points), err
	case "POLYGON":
		return p.polygon()
	case "MULTIPOINT":
		var points orb.MultiPoint
		err := p.each(func() error {
			if !p.token.IsSign("(") { // the older form
				point, err := p.position()
				points = append(points, point)
				return err
			}
			inner, err := p.positions()
			points = append(points, inner...)
			return err
		})
		return points, err
	case "MULTILINESTRING":
		var lines orb.MultiLineString
		err := p.each(func() error {
			points, err := p.positions()
			lines = append(lines, points)
			return err
		})
		return lines, err
	case "MULTIPOLYGON":
		var polygons orb.MultiPolygon
		err := p.each(func() error {
			polygon, err := p.polygon()
			polygons = append(polygons, polygon)
			return err
		})
		return polygons, err
	}
	return nil, p.errorf(at, "there is no function %s here: S_INTERSECTS, CASEI, DATE, TIMESTAMP, BBOX, POINT, LINESTRING, POLYGON and their MULTI forms are known", name)
}

func (p *textParser) polygon() (orb.Polygon, error) {
	var rings orb.Polygon
	err := p.each(func() error {
		points, err := p.positions()
		rings = append(rings, points)
		return err
	})
	return rings, err
}

func (p *textParser) positions() ([]orb.Point, error) {
	var points []orb.Point
	err := p.each(func() error {
		point, err := p.position()
		points = append(points, point)
		return err
	})
	return points, err
}

// position reads two numbers, and a height, which is ignored.
func (p *textParser) position() (orb.Point, error) {
	var point orb.Point
	for i := range point {
		number, err := p.coordinate()
		if err != nil {
			return point, err
		}
		point[i] = number
	}
	if p.token.Kind != cqltext.Number {
		return point, nil
	}
	_, err := p.coordinate()
	return point, err
}

func (p *textParser) coordinate() (float64, error) {
	if p.token.Kind != cqltext.Number {
		return 0, p.unexpected("a number")
	}
	number, err := strconv.ParseFloat(p.token.Text, 64) // coordinates need no more digits than a float64 has
	if err != nil {
		return 0, p.errorf(p.token.At, badNumber, p.token.Text)
	}
	return number, p.advance()
}
