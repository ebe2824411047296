// Package model holds the parsed configuration of an environment: services, layers, data sources and settings, with the
// dialect in which they were read, the problems that were found in them, and the levels of risk. It also answers the
// questions that follow from one model alone, such as which data it publishes and which restrictions it implies.
//
// Package reconciler/catalog parses files into a Model, and compares two models in a plan. Nearly every package imports
// this one, so a change here rebuilds most of the module: parser messages, risk rules and the text of plans belong in catalog.
//
// Clusters store digests of these types, which depend on the names and the order of the fields, and omit zero values. A new
// field therefore needs the tag `json:",omitempty"`, a zero value that keeps the behaviour of earlier releases, and a row
// in internal/aspect.
package model
