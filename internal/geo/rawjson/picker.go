package rawjson

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// fewNames is the number of names up to which comparing each is faster than a map.
const fewNames = 8

// Picker finds several members of an object in one pass. It expects each object to have the keys of the one before, as the
// rows of a table do, and then needs no lookup. It is for one goroutine.
type Picker struct {
	names     []string
	positions map[string]int
	keys      [][]byte // the names as JSON, with their colons
	// layout has the keys of the latest objects, in their order.
	layout []layoutKey

	// The present object is read up to offset, where the member with the index next begins.
	object       []byte
	offset, next int
	found        []span // by the position of the name
	missing      int
}

// span has the offsets of a member in its object. It is zero for a missing member. key is 0 if the object spells the name
// with other escapes than the picker does.
type span struct{ key, value, end int }

// layoutKey is a key as an object spells it, with its colon.
type layoutKey struct {
	text []byte
	// head has the first eight bytes of the text, and mask the bits of those that it has.
	head, mask uint64
	position   int // among the picker's names, or -1
	isAsQuoted bool
}

// NewPicker returns a picker for distinct names.
func NewPicker(names []string) *Picker {
	p := &Picker{names: names, keys: make([][]byte, len(names)), found: make([]span, len(names))}
	if len(names) > fewNames {
		p.positions = make(map[string]int, len(names))
	}
	for i, name := range slices.Backward(names) {
		p.keys[i] = append(Quote(name), ':')
		if p.positions != nil {
			p.positions[name] = i
		}
	}
	return p
}

// Index returns the position of a name, or -1.
func (p *Picker) Index(name string) int {
	if p.positions == nil {
		return slices.Index(p.names, name)
	}
	if position, found := p.positions[name]; found {
		return position
	}
	return -1
}

// Pick sets values, which has an element for each name, to the members of an object. Those that it lacks are nil.
func (p *Picker) Pick(object []byte, values [][]byte) {
	p.Reset(object)
	p.readUntil(lastMember)
	for position := range p.names {
		values[position] = p.valueAt(position)
	}
}

// Reset begins to read another object. Any other value has no members.
func (p *Picker) Reset(object []byte) {
	if len(object) <= len("{}") || object[0] != '{' {
		object = nil
	}
	clear(p.found)
	p.object = object
	p.offset = len("{")
	p.next = 0
	p.missing = len(p.names)
}

// Value returns the member with the name at a position, or nil. It reads the object only up to that member.
func (p *Picker) Value(position int) []byte {
	if p.found[position].end == 0 {
		p.readUntil(position)
	}
	return p.valueAt(position)
}

func (p *Picker) valueAt(position int) []byte {
	member := &p.found[position]
	if member.end == 0 {
		return nil
	}
	return p.object[member.value:member.end]
}

// AppendObject adds an object with the picker's names, in their order. A member that is missing is null, or else left out.
func (p *Picker) AppendObject(out []byte, missingAsNull bool) []byte {
	p.readUntil(lastMember)
	begin := len(out)
	for position := 0; position < len(p.found); position++ {
		member := &p.found[position]
		switch {
		case member.key > 0:
			// Members that follow each other in the object are copied at once, with the byte before them as their separator.
			from := member.key - 1
			end := member.end
			for position+1 < len(p.found) && p.found[position+1].key == end+1 {
				position++
				end = p.found[position].end
			}
			separator := len(out)
			out = append(out, p.object[from:end]...)
			out[separator] = ','
		case member.end > 0 || missingAsNull:
			out = append(append(out, ','), p.keys[position]...)
			out = AppendOrNull(out, p.valueAt(position))
		}
	}
	if len(out) == begin {
		return append(out, "{}"...)
	}
	out[begin] = '{'
	return append(out, '}')
}

// lastMember makes readUntil read the whole object.
const lastMember = -1

// readUntil reads members until it has the one with the name at a position.
func (p *Picker) readUntil(wanted int) {
	object := p.object
	offset := p.offset
	next := p.next
	for offset < len(object) && p.missing > 0 {
		if next == len(p.layout) || !p.layout[next].isAt(object[offset:]) {
			p.learn(next, offset)
		}
		key := &p.layout[next]
		member := span{key: offset, value: offset + len(key.text)}
		member.end = Skip(object, member.value)
		offset = member.end + len(",")
		next++
		if key.position < 0 || p.found[key.position].end > 0 {
			continue
		}
		if !key.isAsQuoted {
			member.key = 0
		}
		p.found[key.position] = member
		p.missing--
		if key.position == wanted {
			break
		}
	}
	p.offset = offset
	p.next = next
}

// isAt reports whether a text begins with the key. A short key needs no call.
func (k *layoutKey) isAt(text []byte) bool {
	if len(k.text) <= 8 && len(text) >= 8 {
		return binary.LittleEndian.Uint64(text)&k.mask == k.head
	}
	return bytes.HasPrefix(text, k.text)
}

// learn makes the key at an offset of the object the one that is expected for the member with an index.
func (p *Picker) learn(member, offset int) {
	if member == len(p.layout) {
		p.layout = append(p.layout, layoutKey{})
	}
	name, colon := keyAt(p.object, offset)
	key := &p.layout[member]
	key.text = append(key.text[:0], p.object[offset:colon+1]...) // a copy, because callers reuse the object's memory
	var head [8]byte
	key.mask = 1<<(8*copy(head[:], key.text)) - 1
	key.head = binary.LittleEndian.Uint64(head[:])
	key.position = p.Index(string(name))
	key.isAsQuoted = key.position >= 0 && bytes.Equal(key.text, p.keys[key.position])
}
