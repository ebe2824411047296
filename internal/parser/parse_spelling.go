package parser

import (
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/cqltext"
)

// Unicode can write a name in several ways that look the same. A column of a file is served as its layer lists it, or else
// in NFC. This file gives that spelling to the layer's other references to the column.

// listedSpelling returns a name as a list of columns spells it, and reports whether the list has it.
func (p *parser) listedSpelling(name string, listed []model.Property) (string, bool) {
	at := slices.IndexFunc(listed, func(c model.Property) bool { return c.Name == name })
	if at < 0 && p.problems.dialect >= dialects.NormalizedNames {
		normal := norm.NFC.String(name)
		at = slices.IndexFunc(listed, func(c model.Property) bool { return norm.NFC.String(c.Name) == normal })
	}
	if at < 0 {
		return name, false
	}
	return listed[at].Name, true
}

// servedSpelling returns the name under which a layer serves a column. The names of a database stay as they are typed.
func (p *parser) servedSpelling(l *model.Layer, name string) string {
	if p.problems.dialect < dialects.NormalizedNames || !p.readsRepository(l.DataSource) {
		return name
	}
	if listed, found := p.listedSpelling(name, l.Properties); found {
		return listed
	}
	return norm.NFC.String(name)
}

// respell applies servedSpelling to the id column, the filter and the checks.
func (p *parser) respell(l *model.Layer) {
	l.IDColumn = p.servedSpelling(l, l.IDColumn)
	l.Filter = p.respellCondition(l, l.Filter)
	for i := range l.Checks {
		check := &l.Checks[i]
		check.Every = p.respellCondition(l, check.Every)
		for j, name := range check.Unique {
			check.Unique[j] = p.servedSpelling(l, name)
		}
		if check.Fresh != nil {
			check.Fresh.Column = p.servedSpelling(l, check.Fresh.Column)
		}
	}
}

// respellCondition changes only the names in CQL2 text, because its strings are compared with values.
func (p *parser) respellCondition(l *model.Layer, text string) string {
	tokens, _ := cqltext.Tokens(text) // the condition is validated with the data
	var out strings.Builder
	done := 0
	for _, token := range tokens {
		if !token.IsProperty(text) {
			continue
		}
		served := p.servedSpelling(l, token.Text)
		if served != token.Text {
			out.WriteString(text[done:token.At] + `"` + strings.ReplaceAll(served, `"`, `""`) + `"`)
			done = token.End
		}
	}
	return out.String() + text[done:]
}
