package parser

import (
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Parsed is the result of reading files in a dialect.
type Parsed struct {
	// Model is nil exactly when a problem is an Error.
	Model    *model.Model
	Problems []model.Problem // sorted by file and place
	// Dialect is the earliest one in which the files mean the same.
	Dialect model.Dialect
	// Need is the first place that an earlier dialect would refuse or read differently, or zero.
	Need model.Problem
	// Must means that an earlier dialect would publish what these files hide, or serve other data than they name.
	Must bool
	// Ignored is the first place for which Must holds in the dialects without private layers only, or zero.
	Ignored model.Problem
	// Disabled are the layers that the model leaves out, because they or their services are not enabled.
	Disabled []model.Layer
}

// need records a place at which a dialect before dialects.Lenient would refuse the file or read something else.
func (p *problems) need(at model.Position, field, what string) {
	p.needFrom(dialects.Lenient, at, field, what)
}

// needFrom is need for a given dialect. The place that needs the latest dialect is kept.
func (p *problems) needFrom(dialect model.Dialect, at model.Position, field, what string) {
	if dialect > p.least {
		p.least = dialect
		p.needed = model.Problem{Position: at, Field: field, Message: what, Severity: model.Warning, Code: model.CodeDialect}
	}
}

// earliest returns the earliest dialect in which the files have the same meaning.
func (p *problems) earliest() model.Dialect {
	return max(p.least, dialects.Initial)
}

// need records that an earlier dialect refuses or ignores this value.
func (v value) need(what string) { v.needDialect(dialects.Lenient, what) }

// needDialect records that the dialects before the given one refuse or ignore this value.
func (v value) needDialect(dialect model.Dialect, what string) {
	if v.doc.problems.least < dialect { // else the path would be made for nothing
		v.doc.problems.needFrom(dialect, v.position(), v.path(), what)
	}
}

// must records that an earlier dialect would ignore this value, and so publish what it hides.
func (v value) must(what string) {
	if !v.doc.problems.must {
		v.doc.problems.must = true
		if v.doc.problems.least <= dialects.Lenient {
			v.doc.problems.least = 0
			v.need(what)
		}
	}
}

// lenient reports whether the document is read in a dialect from dialects.Lenient on.
func (v value) lenient() bool { return v.doc != nil && v.doc.problems.dialect >= dialects.Lenient }
