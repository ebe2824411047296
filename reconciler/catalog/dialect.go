package catalog

import "github.com/honua-io/honua-gitops/internal/format"

// Dialect numbers the rules by which configuration files are read. A later dialect accepts more forms of input, and
// uses properties that an earlier one ignored. A bundle is always read in the dialect in which it was deployed, so
// that a digest never changes its meaning. content.Bundle has the number.
type Dialect int

// These are the numbers of the dialects. Code in this module uses the names in internal/format instead.
const (
	// DialectV1 is the dialect of 0.1.0: JSON without comments and without null, property names in one case.
	DialectV1 Dialect = 1
	// DialectV2 also reads files as .NET reads them, as YAML, and in Honua.Server's own format; fields are properties.
	// Nodes know it from format 2 of the log on.
	DialectV2 Dialect = 2
	// DialectV3 also reads data sources whose files are in the repository. Nodes know it from format 3 of the log on.
	DialectV3 Dialect = 3
	// DialectV4 also reads private layers, included files, and data files of more formats anywhere in the
	// configuration. Nodes know it from format 4 of the log on.
	DialectV4 Dialect = 4
	// DialectV5 also reads checks, restricts rows and columns as well as layers, and imports data files by stricter
	// rules. Nodes know it from format 5 of the log on.
	DialectV5 Dialect = 5
	// DialectV6 also reads the checks of database layers, counts the defects of data files, and accepts absent properties
	// and integers such as 10.0 in GeoJSON. Nodes know it from format 6 of the log on.
	DialectV6 Dialect = 6
	// NewestDialect is the latest that this build reads.
	NewestDialect Dialect = format.DialectNewest
)

// Parsed is the result of reading files in a dialect.
type Parsed struct {
	// Model is nil exactly when a problem is an Error.
	Model    *Model
	Problems []Problem // sorted by file and place
	// Dialect is the earliest one in which the files mean the same.
	Dialect Dialect
	// Need is the first place that an earlier dialect would refuse or read differently, or zero.
	Need Problem
	// Must means that an earlier dialect would publish what these files hide, or serve other data than they name.
	Must bool
	// Ignored is the first place for which Must holds in the dialects without private layers only, or zero.
	Ignored Problem
	// Disabled are the layers that the model leaves out, because they or their services are not enabled.
	Disabled []Layer
}

// need records a place at which a dialect before format.DialectLenient would refuse the file or read something else.
func (p *problems) need(at Position, field, what string) {
	p.needFrom(format.DialectLenient, at, field, what)
}

// needFrom is need for a given dialect. The place that needs the latest dialect is kept.
func (p *problems) needFrom(dialect Dialect, at Position, field, what string) {
	if dialect > p.least {
		p.least = dialect
		p.needed = Problem{Position: at, Field: field, Message: what, Severity: Warning, Code: CodeDialect}
	}
}

// earliest returns the earliest dialect in which the files have the same meaning.
func (p *problems) earliest() Dialect {
	return max(p.least, format.DialectInitial)
}

// need records that an earlier dialect refuses or ignores this value.
func (v value) need(what string) { v.needDialect(format.DialectLenient, what) }

// needDialect records that the dialects before the given one refuse or ignore this value.
func (v value) needDialect(dialect Dialect, what string) {
	if v.doc.problems.least < dialect { // else the path would be made for nothing
		v.doc.problems.needFrom(dialect, v.position(), v.path(), what)
	}
}

// must records that an earlier dialect would ignore this value, and so publish what it hides.
func (v value) must(what string) {
	if !v.doc.problems.must {
		v.doc.problems.must = true
		if v.doc.problems.least <= format.DialectLenient {
			v.doc.problems.least = 0
			v.need(what)
		}
	}
}

// lenient reports whether the document is read in a dialect from format.DialectLenient on.
func (v value) lenient() bool { return v.doc != nil && v.doc.problems.dialect >= format.DialectLenient }
