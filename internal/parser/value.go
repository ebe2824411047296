package parser

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/duration"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// value is a node with its path, so that a problem can name the place and the path. With a fifth field, the
// compiler would no longer keep it in registers.
type value struct {
	doc    *document
	parent *value
	at     int32
	index  int32 // place in its list, -1 outside lists
}

// key returns the node of the key under which a member of an object stands.
func (v value) key() int32 { return v.at - 1 }

func (v value) node() *node { return &v.doc.nodes[v.at] }
func (v value) kind() kind  { return v.node().kind }
func (v value) raw() []byte {
	return v.doc.content[v.node().start:v.node().end]
}
func (v value) position() model.Position { return v.doc.position(v.node().start) }

// name returns the property's name as it is written.
func (v value) name() string { return string(v.doc.text(v.key())) }

// elements returns the values of a list. It reports a value that is no list.
func (v value) elements() iter.Seq[value] {
	return func(yield func(value) bool) {
		if !v.expectKind(kindArray) {
			return
		}
		index := int32(0)
		for i := v.at + 1; i < v.node().next; i = v.doc.nodes[i].next {
			if !yield(value{doc: v.doc, parent: &v, at: i, index: index}) {
				return
			}
			index++
		}
	}
}

// count returns the number of elements of a list, or 0 if the value is none.
func (v value) count() int {
	count := 0
	if v.kind() == kindArray {
		for i := v.at + 1; i < v.node().next; i = v.doc.nodes[i].next {
			count++
		}
	}
	return count
}

// members returns the names and values of an object. It reports a value that is no object.
func (v value) members() iter.Seq2[[]byte, value] {
	return func(yield func([]byte, value) bool) {
		if !v.expectKind(kindObject) {
			return
		}
		for i := v.at + 1; i < v.node().next; i = v.doc.nodes[i+1].next {
			if !yield(v.doc.text(i), value{doc: v.doc, parent: &v, at: i + 1, index: -1}) {
				return
			}
		}
	}
}

// fields returns the properties of an object, each with its name in the list of known ones, or with "". From dialects.Lenient
// on, the case of a name does not matter, and a known property that is null counts as missing. It reports a value that
// is no object.
func (v value) fields(known []string) iter.Seq2[string, value] {
	return func(yield func(string, value) bool) {
		var given uint64 // a bit for each known name
		for written, member := range v.members() {
			name, i := v.named(string(written), known)
			if i >= 0 && v.lenient() {
				if given&(1<<i) != 0 && name != string(written) {
					member.failAt(v.doc.nodes[member.key()].start, model.CodeDuplicateKey, "the property %s is given twice; case does not tell names apart", name)
				}
				given |= 1 << i
				if name != string(written) {
					member.must("a property name in another case")
				}
				if member.kind() == kindNull {
					member.need("null for a value that may be missing")
					continue
				}
			}
			if !yield(name, member) {
				return
			}
		}
	}
}

// expectKind reports whether the value has the wanted kind, and records a problem if it does not.
func (v value) expectKind(wanted kind) bool {
	if v.kind() == wanted {
		return true
	}
	v.fail(model.CodeWrongType, "must be %s, not %s%s", wanted, v.kind(), v.quoteHint(wanted))
	return false
}

// quoteHint suggests quotes if YAML may have read a text as another type. It also explains a number in quotes, which a
// node's settings accept, because they may come from environment variables.
func (v value) quoteHint(wanted kind) string {
	switch {
	case wanted == kindNumber && v.kind() == kindString && isNumeric(v.text()):
		return "; remove the quotes"
	case v.doc.marks == nil:
	case wanted == kindString && (v.kind() == kindNumber || v.kind() == kindBoolean):
		return "; put it in quotes"
	case wanted == kindBoolean && v.kind() == kindString:
		return "; write true or false"
	}
	return ""
}

func isNumeric(text string) bool {
	_, err := strconv.ParseFloat(text, 64)
	return err == nil
}

// text returns a string, and reports a value that is none.
func (v value) text() string {
	if !v.expectKind(kindString) {
		return ""
	}
	return string(v.doc.text(v.at))
}

// boolean returns true or false, and reports a value that is neither.
func (v value) boolean() bool { return v.expectKind(kindBoolean) && v.raw()[0] == 't' }

// integer returns a whole number from least to limit, both included. It reports any other value.
func (v value) integer(least, limit int) (int, bool) {
	if !v.expectKind(kindNumber) {
		return 0, false
	}
	n, err := strconv.Atoi(string(v.raw()))
	if f, floatErr := strconv.ParseFloat(string(v.raw()), 64); err != nil && v.lenient() && floatErr == nil && f == math.Trunc(f) && math.Abs(f) < 1<<31 {
		v.need("an integer that is written with a decimal point") // some programs write all numbers like this
		n = int(f)
		err = nil
	}
	if err != nil || n < least || n > limit {
		v.fail(model.CodeOutOfRange, "must be an integer from %d to %d, not %s", least, limit, excerpt.Bytes(string(v.raw()), excerpt.MaxQuoted))
		return 0, false
	}
	return n, true
}

// number returns a finite number, and reports a value that is none.
func (v value) number() (float64, bool) {
	if !v.expectKind(kindNumber) {
		return 0, false
	}
	f, err := strconv.ParseFloat(string(v.raw()), 64)
	if err != nil {
		v.fail(model.CodeOutOfRange, "is too large a number: %s", excerpt.Bytes(string(v.raw()), excerpt.MaxQuoted))
		return 0, false
	}
	return f, true
}

// require reports the names that the object lacks.
func (v value) require(names ...string) {
	if v.kind() != kindObject {
		return
	}
	for _, name := range names {
		if !v.has(name) {
			v.missing(name, "is required")
		}
	}
}

// has reports whether the object has the property. From dialects.Lenient on, its case does not matter, and null counts as
// missing.
func (v value) has(name string) bool { return v.find(name) > 0 }

// get returns the property of an object, or the zero value if has returns false for it.
func (v value) get(name string) value {
	at := v.find(name)
	if at == 0 {
		return value{}
	}
	return value{doc: v.doc, parent: new(v), at: at, index: -1}
}

// find returns the node of a property's value, or 0.
func (v value) find(name string) int32 {
	if v.doc == nil || v.kind() != kindObject {
		return 0
	}
	lenient := v.lenient()
	for i := v.at + 1; i < v.node().next; i = v.doc.nodes[i+1].next {
		written := v.doc.text(i)
		matches := string(written) == name
		if lenient {
			matches = (matches || bytes.EqualFold(written, []byte(name))) && v.doc.nodes[i+1].kind != kindNull
		}
		if matches {
			return i + 1
		}
	}
	return 0
}

// missing reports a problem about a property that the object does not have.
func (v value) missing(name, message string) {
	if v.doc.problems.full(model.Error) {
		return
	}
	v.doc.problems.add(model.Problem{Position: v.position(), Field: join(v.path(), name), Message: message, Code: model.CodeMissing})
}

// keep stores an unknown property in extra and warns of it.
func (v value) keep(extra map[string]json.RawMessage, known []string) map[string]json.RawMessage {
	if !v.refuseIfHiding(known) && !v.doc.problems.full(model.Warning) {
		v.doc.problems.add(model.Problem{
			Position: v.doc.position(v.doc.nodes[v.key()].start), Field: v.path(), Severity: model.Warning, Code: model.CodeUnknownProperty,
			Message: "unknown property, kept as it is" + spelling.Suggest(v.name(), known),
		})
	}
	return v.store(extra)
}

// store adds a property to extra as it is written.
func (v value) store(extra map[string]json.RawMessage) map[string]json.RawMessage {
	if extra == nil {
		extra = make(map[string]json.RawMessage, 1)
	}
	extra[v.name()] = v.compact()
	return extra
}

// compact returns a copy of the value as written, without white space between its parts.
func (v value) compact() json.RawMessage {
	var out bytes.Buffer
	if err := json.Compact(&out, v.raw()); err != nil {
		return bytes.Clone(v.raw())
	}
	return bytes.Clone(out.Bytes())
}

// fail reports an error of this value.
func (v value) fail(code, format string, args ...any) {
	v.failAt(v.node().start, code, format, args...)
}

func (v value) failAt(offset int32, code, format string, args ...any) {
	if v.doc.problems.full(model.Error) {
		return
	}
	v.doc.problems.add(model.Problem{Position: v.doc.position(offset), Field: v.path(), Message: fmt.Sprintf(format, args...), Code: code})
}

// warn reports something that stops nothing.
func (v value) warn(code, format string, args ...any) {
	if v.doc.problems.full(model.Warning) {
		return
	}
	v.doc.problems.add(model.Problem{
		Position: v.position(), Field: v.path(), Message: fmt.Sprintf(format, args...), Severity: model.Warning, Code: code,
	})
}

// path names the value, like services[0].layers[2].srid.
func (v value) path() string {
	switch {
	case v.parent == nil:
		return ""
	case v.index >= 0:
		return v.parent.path() + "[" + strconv.Itoa(int(v.index)) + "]"
	default:
		return join(v.parent.path(), string(v.doc.text(v.key())))
	}
}

// duration reads the value as a duration, and reports whether it is one in the document's dialect.
func (v value) duration() (time.Duration, bool) {
	if duration.HasDayUnit(v.text()) {
		if v.doc.problems.dialect < dialects.DayUnit {
			return 0, false
		}
		v.needDialect(dialects.DayUnit, "a duration in days")
	}
	d, err := duration.Parse(v.text())
	return d, err == nil
}
