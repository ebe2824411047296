package filediff

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// This file formats the lines below a file's summary in human-readable output, which show the values that changed.

// Unless an output is wide, it shows this many values of a feature, and this many characters of each.
const (
	maxValues     = 4
	maxCharacters = 40
)

// detail is one line below the summary of a file.
type detail struct {
	label, name, text string
}

// details returns the lines for f.ColumnValues, f.AlsoChanged and f.Features, in that order.
func (f *File) details(wide bool) (lines []detail) {
	for _, v := range f.ColumnValues {
		text := valueText(v.First, wide) + andMore(v.Features-1, "more value", "more values")
		lines = append(lines, detail{v.Change, "column " + v.Column, text})
	}
	for _, change := range f.AlsoChanged[:min(len(f.AlsoChanged), maxFeatures)] {
		if change.isKnown {
			text := changeText(change.Before, change.After, wide) + andMore(change.Features-1, "more feature", "more features")
			lines = append(lines, detail{compare.Changed, change.Name, text})
		}
	}
	for _, feature := range f.Features {
		lines = append(lines, detail{feature.label, feature.Name, feature.details(wide)})
	}
	for i := range lines {
		lines[i].name = excerpt.Fit(lines[i].name, maxCharacters)
	}
	return lines
}

func andMore(count int, singular, plural string) string {
	if count <= 0 {
		return ""
	}
	return ", and " + english.Plural(count, singular, plural)
}

// details returns the move and the values in one line.
func (f Feature) details(wide bool) string {
	var clauses []string
	for _, v := range f.Values {
		switch f.Change {
		case compare.Added:
			clauses = append(clauses, v.Column+": "+valueText(v.After, wide))
		case compare.Removed:
			clauses = append(clauses, v.Column+": "+valueText(v.Before, wide))
		default:
			for _, inner := range v.innerChanges(0) {
				clauses = append(clauses, inner.Column+": "+changeText(inner.Before, inner.After, wide))
			}
		}
	}
	if !wide {
		clauses = quantity.Truncate(clauses, maxValues)
	}
	if f.Geometry != "" {
		clauses = slices.Insert(clauses, 0, f.Geometry)
	}
	return strings.Join(clauses, "; ")
}

// innerChanges splits the change of a long JSON object or array into one change for each key or element that differs,
// with names such as address.city. Shown as a whole, the value would be truncated around its first difference, which
// would hide any later differences.
func (v Value) innerChanges(depth int) (changes []Value) {
	const maxDepth = 8
	before := children(v.Before)
	after := children(v.After)
	isLong := max(len(v.Before), len(v.After)) > maxCharacters
	if !isLong || depth == maxDepth || len(before) == 0 || len(after) == 0 || v.Before[0] != v.After[0] {
		return []Value{v}
	}
	if v.Before[0] == '[' && len(before) != len(after) { // the indexes have shifted, so elements cannot be matched
		return []Value{v}
	}
	was := map[string][]byte{}
	is := map[string][]byte{}
	for _, c := range before {
		was[c.name] = c.value
	}
	for _, c := range after {
		is[c.name] = c.value
	}
	removed := slices.DeleteFunc(before, func(c child) bool { return is[c.name] != nil })
	for _, c := range slices.Concat(after, removed) {
		if readable(was[c.name]) != readable(is[c.name]) {
			inner := Value{Column: v.Column + "." + c.name, Before: was[c.name], After: is[c.name]}
			changes = append(changes, inner.innerChanges(depth+1)...)
		}
	}
	if len(changes) == 0 {
		return []Value{v}
	}
	return changes
}

// child is a key and value of a JSON object, or an element of a JSON array. An element's name is its index.
type child struct {
	name  string
	value []byte
}

func children(value []byte) (all []child) {
	for name, member := range rawjson.Members(value) {
		all = append(all, child{string(name), member})
	}
	for element := range rawjson.Elements(value) {
		all = append(all, child{strconv.Itoa(len(all)), element})
	}
	return all
}

func valueText(value []byte, wide bool) string {
	if wide {
		return readable(value)
	}
	return excerpt.Fit(readable(value), maxCharacters)
}

func changeText(before, after []byte, wide bool) string {
	was := readable(before)
	is := readable(after)
	if !wide {
		was, is = excerpts([]rune(was), []rune(is))
	}
	return was + " -> " + is
}

// readable formats a JSON value for display. It decodes each string and quotes it again, so that an escape such as \u00e9
// is shown as é, and only unprintable characters stay escaped.
func readable(value []byte) string {
	var out strings.Builder
	for {
		quote := bytes.IndexByte(value, '"')
		if quote < 0 {
			return cmp.Or(out.String()+string(value), "null")
		}
		end := rawjson.Skip(value, quote)
		out.Write(value[:quote])
		out.WriteString(strconv.Quote(string(rawjson.Text(value[quote:end]))))
		value = value[end:]
	}
}

// excerpts shortens two values to the part in which they begin to differ.
func excerpts(before, after []rune) (_, _ string) {
	common := 0
	for common < min(len(before), len(after)) && before[common] == after[common] {
		common++
	}
	if skipped := common - maxCharacters/2; skipped > 1 && max(len(before), len(after)) > maxCharacters {
		before = append([]rune("…"), before[skipped:]...)
		after = append([]rune("…"), after[skipped:]...)
	}
	return excerpt.Fit(string(before), maxCharacters), excerpt.Fit(string(after), maxCharacters)
}
