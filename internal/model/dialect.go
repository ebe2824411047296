package model

import "github.com/honua-io/honua-gitops/internal/model/dialects"

// Dialect numbers the rules by which configuration files are read. A later dialect accepts more forms of input, and
// uses properties that an earlier one ignored. A version is always read in the dialect in which it was deployed, so
// that a digest never changes its meaning. planning.StoredVersion has the number.
type Dialect int

// NewestDialect is the latest that this build reads. Package format names the others.
const NewestDialect Dialect = dialects.Newest
