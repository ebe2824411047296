// Package parser parses the configuration files of an environment into a model.Model: services, layers, data sources
// and settings. ParseWith reports all problems at once, each with file, line and column. The package uses no clock,
// no files and no network.
//
// # Precedence
//
// A data source of environments/<environment>/datasources.json overrides the one of the same id (case-insensitively) in
// environments/common/shared-config.json. A setting of environments/<environment>/appsettings.json overrides the same
// key under "settings" of shared-config.json; sections are merged key by key, lists are replaced whole. A key that
// neither file has gets the default that DefaultSettings documents.
package parser
