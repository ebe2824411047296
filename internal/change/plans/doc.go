// Package plans compares two models, and rates the risk of the change. Diff returns the Plan, TextFormat and
// WriteMarkdown print it, and Encode returns the bytes that the cluster stores. The package uses no clock, no files and
// no network.
//
// Package planning adds what needs the replicated state, and package compare adds the changes to the data.
package plans
