// Package cql keeps the released names of the code that parses and evaluates CQL2 filters. The code itself is in internal/geo/cql.
//
// Deprecated: kept for programs written against 0.4.0 or earlier. New programs should use only api/client and proto.
package cql

import (
	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// These constants are those of package cql.
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
const (
	MaxBytes       = cql.MaxBytes
	Equal          = cql.Equal
	NotEqual       = cql.NotEqual
	Less           = cql.Less
	Greater        = cql.Greater
	LessOrEqual    = cql.LessOrEqual
	GreaterOrEqual = cql.GreaterOrEqual
)

// Schema is an alias of [cql.Schema].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Schema = cql.Schema

// Error is an alias of [cql.Error].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Error = cql.Error

// Feature is an alias of [cql.Feature].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Feature = cql.Feature

// Pattern is an alias of [cql.Pattern].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Pattern = cql.Pattern

// Filter is an alias of [cql.Filter].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Filter = cql.Filter

// Node is an alias of [cql.Node].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Node = cql.Node

// Operator is an alias of [cql.Operator].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Operator = cql.Operator

// All is an alias of [cql.All].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type All = cql.All

// Any is an alias of [cql.Any].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Any = cql.Any

// Comparison is an alias of [cql.Comparison].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Comparison = cql.Comparison

// Among is an alias of [cql.Among].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Among = cql.Among

// Match is an alias of [cql.Match].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Match = cql.Match

// Presence is an alias of [cql.Presence].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Presence = cql.Presence

// During is an alias of [cql.During].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type During = cql.During

// Meeting is an alias of [cql.Meeting].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
type Meeting = cql.Meeting

// ParseJSON forwards to [cql.ParseJSON].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ParseJSON(text string, schema Schema) (*Filter, error) {
	return cql.ParseJSON(text, schema)
}

// PropertyNames forwards to [cql.PropertyNames].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func PropertyNames(text string) (names []string) {
	return cql.PropertyNames(text)
}

// ParseNumber forwards to [cql.ParseNumber].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ParseNumber(text string) (any, bool) {
	return cql.ParseNumber(text)
}

// Key forwards to [cql.Key].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func Key(value any, propertyType string) any {
	return cql.Key(value, propertyType)
}

// ComparePlaces forwards to [cql.CompareSortValues].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ComparePlaces(a, b any, descending bool) int {
	return cql.CompareSortValues(a, b, descending)
}

// ParseText forwards to [cql.ParseText].
//
// Deprecated: kept for programs written against 0.4.0 or earlier.
func ParseText(text string, schema Schema) (*Filter, error) {
	return cql.ParseText(text, schema)
}
