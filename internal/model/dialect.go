package model

import "github.com/honua-io/honua-gitops/internal/format"

// Dialect numbers the rules by which configuration files are read. A later dialect accepts more forms of input, and
// uses properties that an earlier one ignored. A bundle is always read in the dialect in which it was deployed, so
// that a digest never changes its meaning. content.Bundle has the number.
type Dialect int

// Tests name the early dialects by number. The product uses the names in internal/format, which say why a dialect matters.
const (
	// DialectV1 is the dialect of 0.1.0: JSON without comments and without null, property names in one case.
	DialectV1 Dialect = 1
	// DialectV2 also reads files as .NET reads them, as YAML, and in Honua.Server's own format; fields are properties.
	DialectV2 Dialect = 2
	// DialectV3 also reads data sources whose files are in the repository.
	DialectV3 Dialect = 3
	// DialectV4 also reads private layers, included files, and data files of more formats anywhere in the
	// configuration.
	DialectV4 Dialect = 4
	// DialectV5 also reads checks, restricts rows and columns as well as layers, and imports data files by stricter
	// rules.
	DialectV5 Dialect = 5
	// DialectV6 also reads the checks of database layers, counts the defects of data files, and accepts absent properties
	// and integers such as 10.0 in GeoJSON.
	DialectV6 Dialect = 6
	// NewestDialect is the latest that this build reads.
	NewestDialect Dialect = format.DialectNewest
)
