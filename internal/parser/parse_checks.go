package parser

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// maxChecks limits the checks of one layer, each of which reads all rows.
const maxChecks = 100

func checkKeys() []string {
	return []string{"every", "unique", "count", "fresh", "message", "severity"}
}
func freshKeys() []string  { return []string{"within", "column"} }
func countKeys() []string  { return []string{"min", "max"} }
func severities() []string { return []string{model.Error.String(), model.Warning.String()} }

// checks reads the checks of a layer, once its data source is known. Their columns and CQL2 are validated with the data.
func (p *parser) checks(v value, l *model.Layer) {
	p.problems.needFrom(dialects.Checks, v.position(), v.path(), "checks")
	p.problems.must = true // an earlier dialect would deploy what they refuse
	live := false
	if i, found := p.sources[model.Fold(l.DataSource)]; found {
		source := &p.model.DataSources[i]
		if !p.supportsChecks(v, source) {
			return
		}
		live = source.IsDatabase() && source.Capture == nil
	}
	if v.count() > maxChecks {
		v.fail(model.CodeOutOfRange, "a layer is limited to %d checks; join conditions with AND", maxChecks)
		return
	}
	for element := range v.elements() {
		l.Checks = append(l.Checks, p.check(element, live))
	}
}

// supportsChecks reports whether checks can run on a data source, and reports a problem if not.
func (p *parser) supportsChecks(v value, source *model.DataSource) bool {
	switch {
	case source.Path != "":
		return true
	case p.problems.dialect < dialects.TableChecks:
		v.fail(model.CodeUnsupported, "checks run only on files of the repository, and data source %s has no path; in a database, use constraints",
			excerpt.Quote(source.ID))
	case source.IsDatabase():
		v.needDialect(dialects.TableChecks, "checks of a database layer")
		return true
	default:
		v.fail(model.CodeUnsupported, "checks run only on files of the repository and on databases, and data source %s is neither; "+
			"commit the file, and name it in path", excerpt.Quote(source.ID))
	}
	return false
}

// check reads one check. live says that its layer is served from a database.
func (p *parser) check(v value, live bool) model.Check {
	c := model.Check{Pos: v.position()}
	var rules []string
	misspelled := false
	hasSeverity := false
	for name, member := range v.fields(checkKeys()) {
		switch name {
		case "every":
			c.Every = condition(member)
			rules = append(rules, name)
		case "unique":
			c.Unique = uniqueColumns(member)
			rules = append(rules, name)
		case "count":
			c.Count = countRange(member)
			rules = append(rules, name)
		case "fresh":
			c.Fresh = p.freshness(member, live)
			rules = append(rules, name)
		case "message":
			c.Message = member.text()
		case "severity":
			hasSeverity = true
			if p.word(member, "severity", severities()) == model.Warning.String() {
				c.Severity = model.Warning
			}
		default:
			member.refuseUnknown(checkKeys())
			misspelled = true
		}
	}
	switch {
	case len(rules) > 1:
		v.fail(model.CodeInvalid, "has %s; write one check for each", strings.Join(rules, " and "))
	case len(rules) == 0 && v.kind() == kindObject && !misspelled:
		v.fail(model.CodeMissing, "needs one of every, unique, count and fresh")
	case c.Fresh != nil && hasSeverity && c.Severity == model.Error:
		v.fail(model.CodeInvalid, "fresh only raises a finding, and cannot fail a deployment; remove severity")
	case c.Fresh != nil:
		c.Severity = model.Warning
	}
	return c
}

// refuseUnknown reports an unknown key as an error: ignoring it would weaken a check.
func (v value) refuseUnknown(known []string) {
	v.failAt(v.doc.nodes[v.key()].start, model.CodeInvalid, "unknown key (known: %s)%s", strings.Join(known, ", "), spelling.Suggest(v.name(), known))
}

func condition(v value) string {
	text := strings.TrimSpace(v.text())
	if text == "" && v.kind() == kindString {
		v.fail(model.CodeInvalid, `must be a condition in CQL2 text, such as "name IS NOT NULL"`)
	}
	return text
}

// uniqueColumns reads a list of column names, or a single name.
func uniqueColumns(v value) (columns []string) {
	if v.kind() == kindString {
		return []string{v.text()}
	}
	for element := range v.elements() {
		name := element.text()
		if element.kind() == kindString && slices.Contains(columns, name) {
			element.fail(model.CodeDuplicateID, "the column %s is listed twice", excerpt.Quote(name))
		}
		columns = append(columns, name)
		if len(columns) > maxChecks {
			v.fail(model.CodeOutOfRange, "is limited to %d columns", maxChecks)
			break
		}
	}
	if len(columns) == 0 && v.kind() == kindArray {
		v.fail(model.CodeInvalid, "must list at least one column")
	}
	return columns
}

func countRange(v value) *model.CountRange {
	var r model.CountRange
	given := false
	for name, member := range v.fields(countKeys()) {
		given = true
		if name == "" {
			member.refuseUnknown(countKeys())
			continue
		}
		limit, ok := member.integer(0, math.MaxInt32)
		switch {
		case !ok:
		case name == "min":
			r.Min = &limit
		default:
			r.Max = &limit
		}
	}
	switch {
	case !given && v.kind() == kindObject:
		v.fail(model.CodeMissing, "needs min, max or both")
	case r.Min != nil && r.Max != nil && *r.Min > *r.Max:
		v.fail(model.CodeOutOfRange, "min %d is greater than max %d", *r.Min, *r.Max)
	}
	return &r
}

func (p *parser) freshness(v value, live bool) *model.Freshness {
	if p.problems.dialect < dialects.Freshness {
		v.refuseUnknown(slices.DeleteFunc(checkKeys(), func(key string) bool { return key == "fresh" }))
		return nil
	}
	v.needDialect(dialects.Freshness, "fresh")
	var f model.Freshness
	hasLimit := false
	for name, member := range v.fields(freshKeys()) {
		switch name {
		case "within":
			hasLimit = true
			f.Within = ageLimit(member)
		case "column":
			f.Column = p.column(member)
		default:
			member.refuseUnknown(freshKeys())
		}
	}
	switch {
	case v.kind() != kindObject:
	case !hasLimit:
		v.fail(model.CodeMissing, "needs within, such as 36h")
	case live && f.Column == "":
		v.fail(model.CodeMissing, "needs column, because a live table does not tell when it has changed")
	}
	return &f
}

func ageLimit(v value) time.Duration {
	limit, ok := v.duration()
	if v.kind() == kindString && (!ok || limit < time.Second) {
		v.fail(model.CodeInvalid, "must be a duration of at least a second, such as 90m or 36h")
	}
	return limit
}

// checkSchema describes one check.
func checkSchema() Schema {
	limit := Schema{"type": "integer", "minimum": 0}
	count := object(countKeys(), Schema{"min": limit, "max": limit})
	count["additionalProperties"] = false
	count["minProperties"] = 1
	fresh := object(freshKeys(), Schema{"within": typed("string"), "column": typed("string")})
	fresh["additionalProperties"] = false
	fresh["required"] = []string{"within"}
	s := object(checkKeys(), Schema{
		"fresh":    fresh,
		"every":    Schema{"type": "string", "minLength": 1},
		"unique":   Schema{"type": []string{"array", "string"}, "items": typed("string"), "minItems": 1, "uniqueItems": true},
		"count":    count,
		"severity": Schema{"enum": severities()},
	})
	s["additionalProperties"] = false
	var rules []any
	for _, rule := range []string{"every", "unique", "count", "fresh"} {
		rules = append(rules, Schema{"required": []string{rule}})
	}
	s["oneOf"] = rules
	return s
}
