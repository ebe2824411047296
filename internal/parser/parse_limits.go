package parser

import (
	"cmp"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// ChangeLimitsKey is the key of a layer's change limits.
const ChangeLimitsKey = "changeLimits"

// maxLimitedColumns is how many columns of a layer can have their own limit.
const maxLimitedColumns = 100

func changeLimitKeys(dialect model.Dialect) []string {
	keys := []string{"removed", "added", "moved", "changed", "columns"}
	if dialect >= dialects.Bounds {
		keys = append(keys, "bounds")
	}
	return keys
}

func boundsKeys() []string { return []string{"min", "max", "bbox"} }

// changeLimits gives a layer its limits, once its data source and its columns are known. v is zero if it lacks the key.
func (p *parser) changeLimits(v value, l *model.Layer) {
	i, found := p.sources[model.Fold(l.DataSource)]
	if !found {
		return
	}
	source := &p.model.DataSources[i]
	if p.problems.dialect < dialects.ChangeLimits {
		l.ImpliedLimits = source.Capture != nil
		return
	}
	limits := l.DefaultLimits()
	if p.problems.dialect < changelimit.NewestRules {
		limits.Dialect = 0
	}
	if v.doc == nil {
		if source.Capture != nil {
			l.ChangeLimits = &limits
		}
		return
	}
	v.needDialect(dialects.ChangeLimits, ChangeLimitsKey)
	keys := changeLimitKeys(p.problems.dialect)
	for name, member := range v.fields(keys) {
		switch name {
		case "removed":
			limits.Removed = changeLimit(member)
		case "added":
			limits.Added = changeLimit(member)
		case "moved":
			limits.Moved = changeLimit(member)
		case "changed":
			limits.Changed = changeLimit(member)
		case "columns":
			limits.Columns = columnLimits(member, l, source)
		case "bounds":
			if p.problems.dialect < dialects.Bounds {
				member.refuseUnknown(keys)
				continue
			}
			member.needDialect(dialects.Bounds, "bounds")
			limits.Bounds = bounds(member)
		default:
			member.refuseUnknown(keys)
		}
	}
	if source.Capture == nil && source.Path == "" { // no error, because environments often share the file of a layer
		v.warn(model.CodeNoEffect, "has no effect, because data source %s is served live; limits apply to captured tables and to files of the repository",
			excerpt.Quote(source.ID))
		return
	}
	p.problems.must = true // an earlier dialect would publish what the limits hold back
	l.ChangeLimits = &limits
}

func changeLimit(v value) changelimit.Limit {
	text := string(v.raw())
	if v.kind() == kindString {
		text = v.text()
	}
	limit, ok := changelimit.Parse(text)
	if !ok {
		v.fail(model.CodeInvalid, `must be a percentage such as "30%%", a number of features such as 12, or "any", not %s`, excerpt.Quote(text))
	}
	return limit
}

// bounds parses a layer's changeLimits.bounds: the minimum and maximum number of features, and the bounding box in which
// they must lie. Bounds turn off all default change limits, so min, max and bbox are all required. Without min, for
// example, no limit would stop a load that empties the table.
func bounds(v value) *changelimit.Bounds {
	const maxFeatures = 999_999_999
	if !v.expectKind(kindObject) {
		return nil
	}
	v.require(boundsKeys()...)
	var b changelimit.Bounds
	hasMax := false
	for name, member := range v.fields(boundsKeys()) {
		switch name {
		case "min":
			b.Min, _ = member.integer(0, maxFeatures)
		case "max":
			b.Max, hasMax = member.integer(0, maxFeatures)
		case "bbox":
			b.Box = boundsBox(member)
		default:
			member.refuseUnknown(boundsKeys())
		}
	}
	if hasMax && b.Min > b.Max {
		v.fail(model.CodeOutOfRange, "min is %d, which is more than max", b.Min)
	}
	return &b
}

func boundsBox(v value) changelimit.Box {
	box, valid := numbers(v)
	within := func(limit, a, b float64) bool { return math.Abs(a) <= limit && math.Abs(b) <= limit }
	switch {
	case !valid: // it is reported
	case len(box) != len(changelimit.Box{}):
		v.fail(model.CodeInvalid, "must have four numbers: west, south, east and north")
	case !within(180, box[0], box[2]) || !within(90, box[1], box[3]):
		v.fail(model.CodeOutOfRange, "must be west, south, east and north in degrees of WGS 84, whatever the CRS of the layer")
	case box[1] > box[3]:
		v.fail(model.CodeOutOfRange, "south is %g, which is more than north", box[1])
	default:
		return changelimit.Box(box)
	}
	return changelimit.Box{}
}

// columnLimits reads the limits of single columns. It checks their names if the configuration tells all of them. Otherwise
// the data do.
func columnLimits(v value, l *model.Layer, source *model.DataSource) map[string]changelimit.Limit {
	knowsID := l.IDColumn != "" || !source.IsDatabase()
	known := append(model.PropertyNames(l.Properties), cmp.Or(l.IDColumn, changelimit.DefaultIDName))
	limits := map[string]changelimit.Limit{}
	for written, member := range v.members() {
		name := string(written)
		switch {
		case len(limits) == maxLimitedColumns:
			v.fail(model.CodeOutOfRange, "is limited to %d columns; set changed for the others", maxLimitedColumns)
			return nil
		case len(l.Properties) > 0 && knowsID && !slices.Contains(known, name):
			member.failAt(v.doc.nodes[member.key()].start, model.CodeDangling, "%s", model.UnknownLimitColumn(name, known))
		}
		limits[name] = changeLimit(member)
	}
	return limits
}

func changeLimitsSchema() Schema {
	limit := Schema{"anyOf": []any{
		Schema{"type": "integer", "minimum": 0},
		Schema{"enum": []string{string(changelimit.Any)}},
		Schema{"type": "string", "pattern": `^[0-9]+((\.[0-9]+)? ?%)?$`},
	}}
	count := Schema{"type": "integer", "minimum": 0}
	box := Schema{"type": "array", "items": typed("number"), "minItems": 4, "maxItems": 4}
	bounds := object(boundsKeys(), Schema{"min": count, "max": count, "bbox": box}, boundsKeys()...)
	bounds["additionalProperties"] = false
	s := object(changeLimitKeys(model.NewestDialect), Schema{
		"bounds":  bounds,
		"removed": limit, "added": limit, "moved": limit, "changed": limit,
		"columns": Schema{"type": "object", "additionalProperties": limit},
	})
	s["additionalProperties"] = false
	return s
}
