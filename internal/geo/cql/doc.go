// Package cql reads filters in the Common Query Language CQL2 (OGC 21-065r2), written as text or as JSON. Both become the
// same tree of conditions. The package evaluates the tree for features in memory, and databases turn it into SQL.
//
// In CQL2, a comparison with null is neither true nor false but unknown, and a filter selects the features for which it
// is true. The tree has no NOT. Instead, the parsers replace a negated condition by its opposite, down to the
// comparisons. Neither a comparison nor its opposite is true for null. Therefore the code that evaluates the tree can
// treat unknown as false.
package cql
