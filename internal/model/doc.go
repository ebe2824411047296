// Package model holds the parsed configuration of an environment: services, layers, data sources and settings. It also
// defines the problems that a configuration can have, the levels of risk, and the dialects (versions of the rules for
// reading a configuration). Its functions answer questions about a single model, such as which data are published and
// who may read those data.
//
// Package internal/parser parses files into a Model, and compares two models in a plan. Nearly every package imports
// this one, so a change here rebuilds most of the module: parser messages, risk rules and the text of plans belong in internal/change/plans.
//
// Clusters store digests of these types. A digest depends on the names and the order of the fields, and ignores zero
// values. A new field therefore needs the tag `json:",omitempty"`, and a zero value that keeps the behaviour of earlier
// releases. A new field of Layer or DataSource also needs a row in the table in internal/model/aspect, which says what a
// change of each field affects.
package model
