package model

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Check is what a publisher asserts about all rows of a layer's data, hidden ones included. Exactly one of Every, Unique,
// Count and Fresh is set.
type Check struct {
	// Every is a condition in CQL2 text that must be true for each row.
	Every string
	// Unique are the columns whose values, taken together, no two rows may share.
	Unique []string
	Count  *CountRange
	Fresh  *Freshness `json:",omitempty"`
	// Message describes the check to whoever sees it fail. It may be empty.
	Message  string
	Severity Severity
	Pos      Position
}

// CountRange limits the number of rows. Both ends are included, and nil is open.
type CountRange struct{ Min, Max *int }

// Freshness limits the age of a layer's data. It only raises a finding, so its check has the severity Warning.
type Freshness struct {
	Within time.Duration
	// Column is the one whose newest value must be that recent. If it is empty, the data must have changed that recently.
	Column string
}

// String returns the rule in words, such as "loaded_at within 36h".
func (f Freshness) String() string {
	within := f.Within.String()
	if f.Within%time.Minute == 0 {
		within = strings.TrimSuffix(within, "0s")
	}
	if f.Within%time.Hour == 0 {
		within = strings.TrimSuffix(within, "0m")
	}
	return strings.TrimSpace(f.Column + " within " + within)
}

// String returns the rule as it is written, such as "unique: stop_id".
func (c Check) String() string {
	switch {
	case c.Fresh != nil:
		return "fresh: " + c.Fresh.String()
	case c.Count != nil:
		return "count: " + c.Count.String()
	case len(c.Unique) > 0:
		return "unique: " + strings.Join(c.Unique, ", ")
	}
	return "every: " + strings.Join(strings.Fields(c.Every), " ")
}

// String returns the range in words, such as "at least 1,500".
func (r CountRange) String() string {
	switch {
	case r.Min != nil && r.Max != nil:
		return quantity.Number(*r.Min) + " to " + quantity.Number(*r.Max)
	case r.Min != nil:
		return "at least " + quantity.Number(*r.Min)
	case r.Max != nil:
		return "at most " + quantity.Number(*r.Max)
	}
	return "any number"
}

// Contains reports whether a number of rows is in the range.
func (r CountRange) Contains(count int) bool {
	return (r.Min == nil || count >= *r.Min) && (r.Max == nil || count <= *r.Max)
}

// Name returns the check's message, or else its rule, shortened and in quotes.
func (c Check) Name() string {
	const maxName = 200
	name := c.Message
	if name == "" {
		name = c.String()
	}
	return strconv.Quote(excerpt.Bytes(name, maxName))
}

// key is equal for checks that differ only in their position and their message.
func (c Check) key() string {
	return fmt.Sprintf("%q %q %v %v %v", c.Every, c.Unique, c.Count, c.Fresh, c.Severity)
}

// MissingChecks returns the elements of `checks` that are not in `other`.
func MissingChecks(checks, other []Check) []Check {
	keys := make(map[string]bool, len(other))
	for _, c := range other {
		keys[c.key()] = true
	}
	return slices.DeleteFunc(slices.Clone(checks), func(c Check) bool { return keys[c.key()] })
}

// AddsOrRewordsCheck reports whether `next` has a check that `old` lacks, or a check whose Message differs from that in
// `old`.
func AddsOrRewordsCheck(old, next []Check) bool {
	return slices.ContainsFunc(next, func(c Check) bool {
		return !slices.ContainsFunc(old, func(was Check) bool { return was.Message == c.Message && was.key() == c.key() })
	})
}

// HasCheck reports whether the layer has an equal check, at any position. l may be nil.
func (l *Layer) HasCheck(check Check) bool {
	return l != nil && len(MissingChecks([]Check{check}, l.Checks)) == 0
}
