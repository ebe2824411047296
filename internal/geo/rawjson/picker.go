package rawjson

import (
	"bytes"
	"slices"
)

// Picker finds several members of an object in one pass. It is fastest if the object has them in the order of their names.
type Picker struct {
	names []string
	keys  [][]byte
}

// NewPicker returns a picker for distinct names.
func NewPicker(names []string) Picker {
	p := Picker{names: names, keys: make([][]byte, len(names))}
	for i, name := range names {
		p.keys[i] = append(Quote(name), ':')
	}
	return p
}

// Index returns the position of a name, or -1.
func (p *Picker) Index(name string) int { return slices.Index(p.names, name) }

// Key returns the name at a position as JSON, with its colon.
func (p *Picker) Key(at int) []byte { return p.keys[at] }

// Pick sets values, which has an element for each name, to the members of an object. Those that it lacks are nil.
func (p *Picker) Pick(object []byte, values [][]byte) {
	clear(values)
	if len(object) <= len("{}") || object[0] != '{' {
		return
	}
	next, missing := 0, len(p.names)
	for i := 1; i < len(object) && missing > 0; i++ {
		at, start := p.memberAt(object, i, next)
		i = Skip(object, start)
		if at >= 0 && values[at] == nil {
			values[at], next = object[start:i], at+1
			missing--
		}
	}
}

// memberAt reads the key at offset i. It returns the key's index in p.names, or -1, and the offset of the member's value.
// It tries the name at index expected first.
func (p *Picker) memberAt(object []byte, i, expected int) (at, value int) {
	if expected < len(p.keys) && bytes.HasPrefix(object[i:], p.keys[expected]) {
		return expected, i + len(p.keys[expected])
	}
	key, colon := keyAt(object, i)
	return slices.IndexFunc(p.names, func(name string) bool { return name == string(key) }), colon + 1
}
