package cql

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// Key returns a text that is equal only for filters that select the same features. It is empty for nil, which selects
// everything.
func (f *Filter) Key() string {
	if f == nil {
		return ""
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%d ", f.EPSG)
	f.Root.writeKey(&b)
	return b.String()
}

func (a All) writeKey(b *strings.Builder) { writeKeys(b, "all", a) }
func (a Any) writeKey(b *strings.Builder) { writeKeys(b, "any", a) }

func writeKeys(b *strings.Builder, name string, nodes []Node) {
	b.WriteString(name + "(")
	for _, node := range nodes {
		node.writeKey(b)
	}
	b.WriteString(")")
}

func (c *Comparison) writeKey(b *strings.Builder) {
	fmt.Fprintf(b, "{%q %q %s %s}", c.Property, c.Type, c.Operator, valueKey(c.Value))
}

func (a *Among) writeKey(b *strings.Builder) {
	fmt.Fprintf(b, "{%q %q in %t", a.Property, a.Type, a.Not)
	for _, value := range a.Values {
		b.WriteString(" " + valueKey(value))
	}
	b.WriteString("}")
}

func (m *Match) writeKey(b *strings.Builder) {
	fmt.Fprintf(b, "{%q %q like %t %t %q}", m.Property, m.Type, m.Not, m.Pattern.folded, m.Pattern.Like())
}

func (p *Presence) writeKey(b *strings.Builder) { fmt.Fprintf(b, "{%q null %t}", p.Property, p.Not) }

func (d *During) writeKey(b *strings.Builder) {
	fmt.Fprintf(b, "{%q during %t %s %s}", d.Property, d.Not, valueKey(d.From), valueKey(d.To))
}

func (m *Intersects) writeKey(b *strings.Builder) {
	// Formatting the numbers of a detailed boundary would take longer than the search. Only the type tells a box from its polygon.
	binary, _ := wkb.Encode(m.Area) // points, lines, polygons and boxes can be encoded
	fmt.Fprintf(b, "{meets %t %T %d %s}", m.Not, m.Area, len(binary), binary)
}

// valueKey tells apart values of different types, such as 1 and "1".
func valueKey(value any) string {
	switch v := value.(type) {
	case string:
		return strconv.Quote(v)
	case time.Time:
		return v.UTC().Format(time.RFC3339Nano)
	}
	return fmt.Sprintf("%T:%v", value, value)
}
