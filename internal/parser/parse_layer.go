package parser

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// layer reads a layer. hidden means that it is not served.
func (p *parser) layer(v value, of *serviceParts) (l model.Layer, hidden bool) {
	l.Pos = v.position()
	if p.flat || p.isIncluded(v) {
		l.Field = v.path()
	}
	if p.flat {
		v.require("id")
	} else {
		v.require("id", "title", "datasource")
	}
	var properties, fields, checks, limits value
	var own honuaLayer
	for name, member := range v.fields(p.known.layer) {
		switch name {
		case "id":
			l.ID = p.uniqueID(member, p.layers, "layer")
		case "title":
			l.Title = p.title(member)
		case "description":
			l.Description = member.text()
		case "license", "attribution": // terms reads them
		case "datasource":
			l.DataSource = p.reference(member)
		case "table":
			l.Table = p.table(member)
		case "geometryColumn":
			l.GeometryColumn = p.column(member)
		case "geometryType":
			l.GeometryType = p.geometryType(member)
		case "srid":
			l.SRID, _ = member.integer(1, model.MaxSRID)
		case "properties":
			properties = member
		case "fields":
			fields = member
		case "idColumn":
			l.IDColumn = p.column(member)
		case "access":
			l.Private = p.isPrivate(member) || l.Private
		case "filter":
			member.mustAccessDialect("filter")
			readFilter(&l, member)
		case "rowSecurity":
			member.needDialect(dialects.RowSecurityKey, "rowSecurity")
			l.RowSecurity = p.word(member, "value", []string{model.RowSecurityNone})
		case "checks":
			checks = member
		case ChangeLimitsKey:
			limits = member
		case "bbox":
			l.BBox = bbox(member)
		case "minZoom", "maxZoom":
			p.zoom(member, name, &l)
		case "enabled":
			hidden = !member.boolean() && member.kind() == kindBoolean
			if hidden {
				member.must("enabled is false")
				member.warn(model.CodeHidden, "the layer is not served")
			}
			l.Extra = member.store(l.Extra)
		default:
			if !own.take(name, member) {
				p.otherLayerKey(member, &l)
			}
		}
	}
	l.Terms = p.terms(v)
	p.fill(v, &l, own, of)
	p.requireGeometry(v, &l)
	p.columns(v, &l, properties, fields)
	p.layerInfo(v, &l)
	if checks.doc != nil {
		p.checks(checks, &l)
	}
	p.respell(&l)
	p.changeLimits(limits, &l)
	p.setDialectRules(v, &l)
	p.adviseOnMissingFile(&l)
	if hidden {
		p.disabled = append(p.disabled, l)
	}
	return l, hidden
}

// setDialectRules sets the fields of a layer that follow from the dialect and the kind of its data source.
func (p *parser) setDialectRules(v value, l *model.Layer) {
	i, found := p.sources[model.Fold(l.DataSource)]
	if !found {
		return
	}
	source := &p.model.DataSources[i]
	dialect := p.problems.dialect
	l.VisibleIDs = dialect >= dialects.VisibleIDs && l.Filter != "" && (source.Capture != nil || source.Path != "")
	l.ExplicitTimes = dialect >= dialects.ExplicitTimes && mayAssumeTimes(l, source)
	l.OnlyMulti = dialect >= dialects.OnlyMulti && geo.IsMultiType(l.GeometryType)
	if l.ExplicitTimes || l.OnlyMulti {
		// From DataFiles on, a version gets the newest dialect that the cluster can read, and waits for no upgrade.
		v.needDialect(dialects.DataFiles, "a layer whose features depend on the dialect")
	}
	if source.Capture == nil {
		return
	}
	// These only keep the stored digests of the layer. Later dialects change none of them, so that a gate still finds the
	// layer unchanged.
	l.RefinedSigns = dialect >= dialects.RefinedSigns
	l.BarePhones = dialect >= dialects.BarePhones
	if dialect >= dialects.PhoneLists {
		l.SignDialect = dialects.PhoneLists
	}
}

// otherLayerKey handles a member of a layer that earlier dialects keep as an unknown property.
func (p *parser) otherLayerKey(member value, l *model.Layer) {
	switch {
	case model.IsExpectedChangesKey(member.name()):
		p.expectedChanges(member, l)
	case !p.describesDatasets():
		l.Extra = p.keep(member, l.Extra, p.known.layer)
	case member.name() == "keywords":
		l.Extra = keepLabel(member, l.Extra, kindArray)
	case p.readsKey(member, LayerInfoKeys()...): // layerInfo reads them
		l.Extra = member.store(l.Extra)
	default:
		l.Extra = p.keep(member, l.Extra, slices.Concat(p.known.layer, LayerInfoKeys()))
	}
}

// columns reads which columns a layer shows, once its data source is known.
func (p *parser) columns(v value, l *model.Layer, properties, fields value) {
	// If the data source is unknown, do not require properties that depend on its type.
	isTable := l.DataSource != "" && !p.isGeoJSON(l.DataSource) && !p.describesItself(l.DataSource)
	if isTable && !p.flat {
		requireText(v, "table", l.Table)
		requireText(v, "geometryColumn", l.GeometryColumn)
	}
	rules := columnRules{freeNames: !isTable, geometry: l.GeometryColumn, inRepository: p.readsRepository(l.DataSource)}
	if i, found := p.sources[model.Fold(l.DataSource)]; found {
		rules.sourceType = p.model.DataSources[i].Type
	}
	if properties.doc != nil {
		l.Properties = p.properties(properties, rules)
	}
	if fields.doc != nil {
		fields.must("fields")
		if properties.doc != nil {
			fields.fail(model.CodeInvalid, "says the same as properties; leave one of the two out")
		} else {
			l.Properties = p.fields(fields, rules)
		}
	}
}

// requireText reports a property that is missing, unless its value was found elsewhere.
func requireText(v value, name, found string) {
	if found == "" {
		v.require(name)
	}
}

// reference reads the id of a data source and returns it as the data source spells it.
func (p *parser) reference(v value) string {
	id := p.id(v)
	if id == "" {
		return ""
	}
	if i, found := p.sources[model.Fold(id)]; found {
		return p.model.DataSources[i].ID
	}
	path := DataSourcesPath(p.model.Environment)
	present := p.written(path) != ""
	switch {
	case !p.complete: // it may be in the file that could not be read
	case present, len(p.ownIncludes)+len(p.commonIncludes) > 0, p.metadata.lenient() && p.metadata.has("datasources"):
		if !p.problems.full(model.Error) {
			v.fail(model.CodeDangling, "there is no data source %q%s", id, spelling.Suggest(id, p.sourceIDs()))
		}
	case !p.missing:
		p.missing = true
		p.problems.add(model.Problem{
			File: path, Code: model.CodeMissing,
			Message: "the file is missing, but " + v.position().String() + " names the data source " + excerpt.Quote(id),
		})
	}
	return ""
}

// sourceIDs returns ids to compare a wrong one with, but not too many.
func (p *parser) sourceIDs() []string {
	ids := make([]string, min(len(p.model.DataSources), 200))
	for i := range ids {
		ids[i] = p.model.DataSources[i].ID
	}
	return ids
}

func (p *parser) isGeoJSON(source string) bool {
	i, found := p.sources[model.Fold(source)]
	return found && p.model.DataSources[i].Type == model.TypeGeoJSON
}

// geometryType reads a geometry type, from dialects.Lenient on also as Esri's software names it.
func (p *parser) geometryType(v value) string {
	if v.lenient() && v.kind() == kindString {
		if known := esriGeometry(v.text()); known != "" {
			v.need("a geometry type as Esri's software names it")
			return known
		}
	}
	return p.word(v, "geometry type", model.GeometryTypes())
}

func (p *parser) table(v value) string {
	name := v.text()
	if v.kind() == kindString && !model.ValidTable(name) {
		v.fail(model.CodeInvalid, `%s is not the name of a table, like "cities" or "public.cities": up to %d bytes without control characters`,
			excerpt.Quote(name), model.MaxColumnBytes)
	}
	return name
}

func (p *parser) column(v value) string {
	if !v.expectKind(kindString) {
		return ""
	}
	name := v.text()
	if !model.ValidColumn(name) {
		v.fail(model.CodeInvalid, "%s is not the name of a column: up to %d bytes without control characters",
			excerpt.Quote(name), model.MaxColumnBytes)
	}
	return p.intern(name)
}

// word reads one of a list of words, in any case, and returns it in the list's spelling.
func (p *parser) word(v value, what string, words []string) string {
	if !v.expectKind(kindString) {
		return ""
	}
	text := v.text()
	word := model.Spelled(text, words)
	if word == "" {
		v.fail(model.CodeUnknownValue, "unknown %s %s (known: %s)%s", what, excerpt.Quote(text), strings.Join(words, ", "), spelling.Suggest(text, words))
	}
	return word
}
