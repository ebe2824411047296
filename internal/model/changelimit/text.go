package changelimit

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Syntax is that of the file into which a text is pasted.
type Syntax uint8

// The syntaxes of configuration files.
const (
	YAML Syntax = iota
	JSON
)

var (
	plainScalar = regexp.MustCompile(`^([A-Za-z_][A-Za-z0-9_-]*|[0-9.]+%)$`)
	yamlKeyword = regexp.MustCompile(`^(?i:true|false|null|yes|no|on|off|y|n)$`)
)

// Quote returns a string as the syntax writes it.
func (s Syntax) Quote(text string) string {
	if s == YAML && plainScalar.MatchString(text) && !yamlKeyword.MatchString(text) {
		return text
	}
	quoted, _ := json.Marshal(text) // a string always has JSON, and YAML reads that too
	return string(quoted)
}

// Format returns the stated limits as the value of changeLimits, on one line.
func (l Limits) Format(syntax Syntax) string {
	member := func(key string, limit Limit) string {
		if limit.isCount() {
			return syntax.Quote(key) + ": " + string(limit)
		}
		return syntax.Quote(key) + ": " + syntax.Quote(string(limit))
	}
	var members, columns []string
	if b := l.Bounds; b != nil {
		quote := syntax.Quote
		members = append(members, fmt.Sprintf("%s: { %s: %d, %s: %d, %s: %s }", quote("bounds"), quote("min"), b.Min, quote("max"), b.Max, quote("bbox"), b.Box))
	}
	for _, measure := range []Measure{Removed, Added, Moved, Changed} {
		if limit := l.stated(measure); limit != "" {
			members = append(members, member(string(measure), limit))
		}
	}
	for _, name := range l.ColumnNames() {
		columns = append(columns, member(name, l.Columns[name]))
	}
	if len(columns) > 0 {
		members = append(members, syntax.Quote("columns")+": "+braces(columns))
	}
	return braces(members)
}

func braces(members []string) string {
	if len(members) == 0 {
		return "{}"
	}
	return "{ " + strings.Join(members, ", ") + " }"
}

// Consequence returns a sentence that says how much l lets one load change without review. `features` is the size of the
// layer.
func (l Limits) Consequence(features int) string {
	removable := min(features, l.Of(Removed).allowed(features, allowanceFor(features)))
	share := quantity.Number(removable) + " of " + english.Plural(features, "feature", "features")
	if l.Bounds != nil {
		return fmt.Sprintf("Without review, one load could then replace %s with others anywhere in the box, and leave as few as %s.", share, quantity.Number(l.Bounds.Min))
	}
	loss := "Without review, one load could then remove " + share
	unlimited := slices.DeleteFunc(l.ColumnNames(), func(name string) bool { return !l.Columns[name].allowsAll() })
	switch {
	case l.Of(Changed).allowsAll():
		return loss + ", and change every value."
	case len(unlimited) > 0:
		return loss + ", and change every value of " + quantity.List(unlimited, maxSuggestedColumns) + "."
	}
	return loss + "."
}
