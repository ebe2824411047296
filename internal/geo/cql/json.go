package cql

import (
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// ParseJSON reads a filter in CQL2 JSON. Its errors are of type *Error.
func ParseJSON(text string, schema Schema) (*Filter, error) {
	b, err := newBuilder(text, schema)
	if err != nil {
		return nil, err
	}
	p := &jsonParser{builder: b, decoder: json.NewDecoder(strings.NewReader(text))}
	p.decoder.UseNumber()
	whole, err := p.read()
	if err != nil {
		return nil, err
	}
	if rest := strings.TrimLeft(text[whole.end:], " \t\r\n"); rest != "" {
		return nil, b.errorf(len(text)-len(rest), "the filter ends before this")
	}
	root, err := p.condition(whole)
	if err != nil {
		return nil, err
	}
	return &Filter{root, schema.EPSG}, nil
}

type jsonParser struct {
	*builder

	decoder *json.Decoder
}

// jsonValue is a value with its position in the text.
type jsonValue struct {
	at, end int
	scalar  any // nil, a bool, string or json.Number; json.Delim for objects and arrays
	items   []jsonValue
	fields  map[string]jsonValue
}

func (v jsonValue) isArray() bool { return v.scalar == json.Delim('[') }

// read reads the next value.
func (p *jsonParser) read() (jsonValue, error) {
	v := jsonValue{at: p.next()}
	token, err := p.decoder.Token()
	if err != nil {
		return v, p.malformed(err)
	}
	v.scalar = token
	v.end = int(p.decoder.InputOffset())
	delimiter, nested := token.(json.Delim)
	if !nested {
		return v, nil
	}
	if err := p.enter(v.at); err != nil {
		return v, err
	}
	defer p.leave()
	if delimiter == '{' {
		v.fields = make(map[string]jsonValue)
	}
	for p.decoder.More() {
		name := ""
		if delimiter == '{' {
			at := p.next()
			key, err := p.decoder.Token()
			if err != nil {
				return v, p.malformed(err)
			}
			name, _ = key.(string) // the decoder accepts only strings as keys
			if _, twice := v.fields[name]; twice {
				return v, p.errorf(at, "%q stands here twice", name)
			}
		}
		item, err := p.read()
		if err != nil {
			return v, err
		}
		if delimiter == '{' {
			v.fields[name] = item
		} else {
			v.items = append(v.items, item)
		}
	}
	if _, err := p.decoder.Token(); err != nil {
		return v, p.malformed(err)
	}
	v.end = int(p.decoder.InputOffset())
	return v, nil
}

// next returns the position of the next token.
func (p *jsonParser) next() int {
	rest := p.text[min(int(p.decoder.InputOffset()), len(p.text)):]
	return len(p.text) - len(strings.TrimLeft(rest, " \t\r\n,:"))
}

func (p *jsonParser) malformed(err error) error {
	// How Token reports a truncated text depends on the version of Go. Decode always returns io.ErrUnexpectedEOF.
	truncated := errors.Is(json.NewDecoder(strings.NewReader(p.text)).Decode(new(json.RawMessage)), io.ErrUnexpectedEOF)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok && !truncated {
		return p.errorf(p.next(), "this is no JSON: %s", syntax.Error())
	}
	return p.errorf(len(p.text), "the JSON ends too early")
}

// condition reads an object with op and args, or a boolean.
func (p *jsonParser) condition(v jsonValue) (Node, error) {
	if constant, isBool := v.scalar.(bool); isBool {
		return truth(constant), nil
	}
	name, isText := v.fields["op"].scalar.(string)
	args := v.fields["args"]
	if !isText || !args.isArray() {
		return nil, p.errorf(v.at, `a condition is an object like {"op":"=","args":[{"property":"name"},"value"]}`)
	}
	name = strings.ToLower(name)
	if name == "and" || name == "or" || name == "not" {
		return p.logical(name, args)
	}
	return p.predicate(name, v, args.items)
}

func (p *jsonParser) logical(name string, args jsonValue) (Node, error) {
	if len(args.items) == 0 || (name == "not" && len(args.items) != 1) {
		return nil, p.errorf(args.at, "%q has another number of arguments", name)
	}
	var parts []Node
	for _, item := range args.items {
		part, err := p.condition(item)
		if err != nil {
			return nil, err
		}
		parts = append(parts, part)
	}
	switch name {
	case "and":
		return All(parts), nil
	case "or":
		return Any(parts), nil
	}
	return parts[0].negate(), nil
}

func (p *jsonParser) predicate(name string, v jsonValue, args []jsonValue) (Node, error) {
	counts := map[string]int{"=": 2, "<>": 2, "<": 2, ">": 2, "<=": 2, ">=": 2, "like": 2, "in": 2, "between": 3, "isnull": 1, "s_intersects": 2}
	count, known := counts[name]
	if !known {
		return nil, p.errorf(v.fields["op"].at, "there is no operator %q", name)
	}
	if len(args) != count {
		return nil, p.errorf(v.fields["args"].at, "%q has %d arguments", name, count)
	}
	var list []jsonValue
	if name == "in" {
		if !args[1].isArray() {
			return nil, p.errorf(args[1].at, "the values of \"in\" are an array")
		}
		list = args[1].items
		args = args[:1]
	}
	operands, err := p.operands(args)
	if err != nil {
		return nil, err
	}
	switch name {
	case "in":
		values, err := p.operands(list)
		if err != nil {
			return nil, err
		}
		return p.among(operands[0], values)
	case "like":
		return p.like(operands[0], operands[1])
	case "between":
		return p.between(operands[0], operands[1], operands[2])
	case "isnull":
		return p.isNull(operands[0])
	case "s_intersects":
		return p.intersects(operands[0], operands[1])
	}
	return p.compared(Operator(name), operands[0], operands[1])
}

func (p *jsonParser) operands(values []jsonValue) ([]operand, error) {
	all := make([]operand, 0, len(values))
	for _, v := range values {
		one, err := p.operand(v)
		if err != nil {
			return nil, err
		}
		all = append(all, one)
	}
	return all, nil
}

func (p *jsonParser) operand(v jsonValue) (operand, error) {
	switch scalar := v.scalar.(type) {
	case nil:
		return operand{}, p.errorf(v.at, `nothing equals null: use {"op":"isNull","args":[…]}`)
	case string, bool:
		return operand{at: v.at, value: scalar}, nil
	case json.Number:
		return p.number(v.at, scalar.String())
	}
	if v.fields["type"].scalar != nil {
		encoded, err := wkb.FromGeoJSON([]byte(p.text[v.at:v.end]))
		if err != nil {
			return operand{}, p.errorf(v.at, "this is no GeoJSON geometry")
		}
		geometry, err := wkb.Decode(encoded)
		if err != nil {
			return operand{}, p.errorf(v.at, "this is no GeoJSON geometry")
		}
		return p.area(v.at, geometry)
	}
	if name, isText := v.fields["op"].scalar.(string); isText && strings.EqualFold(name, "casei") {
		args, err := p.operands(v.fields["args"].items)
		if err != nil {
			return operand{}, err
		}
		return p.casei(v.at, args)
	}
	if numbers := v.fields["bbox"]; numbers.isArray() {
		return p.numbers(numbers)
	}
	for name, field := range v.fields {
		text, isText := field.scalar.(string)
		switch {
		case !isText || len(v.fields) > 1:
		case name == "property":
			return p.named(field.at, text)
		case name == "date":
			return operand{at: v.at, value: dayLiteral(text)}, nil
		case name == "timestamp":
			return operand{at: v.at, value: instantLiteral(text)}, nil
		}
	}
	return operand{}, p.errorf(v.at, `this is neither a value nor {"property":…}, {"date":…}, {"timestamp":…}, {"bbox":[…]} or a GeoJSON geometry`)
}

func (p *jsonParser) numbers(list jsonValue) (operand, error) {
	var numbers []float64
	for _, item := range list.items {
		text, isNumber := item.scalar.(json.Number)
		number, err := text.Float64()
		if !isNumber || err != nil {
			return operand{}, p.errorf(item.at, "a box consists of numbers")
		}
		numbers = append(numbers, number)
	}
	return p.box(list.at, numbers)
}

// truth returns a condition that is true for all features, or for none.
func truth(everywhere bool) Node {
	if everywhere {
		return All{}
	}
	return Any{}
}
