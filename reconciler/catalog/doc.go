// Package catalog parses the configuration files of an environment into a Model: services, layers, data sources and
// settings. Parse reports all problems at once, each with file, line and column. Diff compares two models and judges
// the risk of the change. The package uses no clock, no files and no network.
//
// The model itself is declared in internal/model, and the description of changed data in internal/change/datachange. Other
// modules reach both through the aliases in this package.
//
// # Precedence
//
// A data source of environments/<environment>/datasources.json overrides the one of the same id (case-insensitively) in
// environments/common/shared-config.json. A setting of environments/<environment>/appsettings.json overrides the same
// key under "settings" of shared-config.json; sections are merged key by key, lists are replaced whole. A key that
// neither file has gets the default that DefaultSettings documents.
package catalog
