package parser

import (
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// Honua.Server keeps layers, services and data sources side by side in one metadata.json. This file reads what that
// format has in another place or under another name.

// honuaLayer are the parts of a layer that only Honua.Server's format has.
type honuaLayer struct {
	storage, extent, query, sqlView value
	idField, geometryField          value
}

// take stores a part for later. It returns false if the name is none of these parts.
func (h *honuaLayer) take(name string, v value) bool {
	part := map[string]*value{
		"storage": &h.storage, "extent": &h.extent, "query": &h.query, "sqlView": &h.sqlView,
		"idField": &h.idField, "geometryField": &h.geometryField,
	}[name]
	if part == nil && name != "serviceId" { // which topLayer reads
		return false
	}
	v.need(name)
	if part != nil {
		*part = v
	}
	return true
}

// fill completes a layer from these parts and from its service.
func (p *parser) fill(v value, l *model.Layer, own honuaLayer, of *serviceParts) {
	if !v.lenient() {
		return
	}
	p.storage(own.storage, l)
	if own.geometryField.doc != nil && l.GeometryColumn == "" {
		l.GeometryColumn = p.column(own.geometryField)
	}
	if own.idField.doc != nil && l.IDColumn == "" {
		l.IDColumn = p.column(own.idField)
	}
	p.extent(own.extent, l)
	p.query(own.query, l)
	if own.sqlView.doc != nil {
		own.sqlView.fail(model.CodeUnsupported, "a query cannot stand for a table; create a view in the database and name it as the table")
	}
	if p.flat {
		p.honuaDefaults(v, l, of)
	}
}

// honuaDefaults sets the defaults of Honua.Server for missing properties of a layer.
func (p *parser) honuaDefaults(v value, l *model.Layer, of *serviceParts) {
	if l.Title == "" {
		l.Title = l.ID
	}
	switch {
	case v.has("datasource"):
	case of.dataSource.doc != nil:
		if !of.resolved {
			of.resolved = true
			of.source = p.reference(of.dataSource)
		}
		l.DataSource = of.source
	case of.index >= 0:
		v.missing("datasource", "is required, here or as dataSourceId of the service")
	}
	// A GeoJSON layer with a geometryType keeps the default that it has in earlier dialects.
	if p.describesItself(l.DataSource) && !(p.isGeoJSON(l.DataSource) && v.has("geometryType")) {
		return
	}
	if l.SRID == 0 && !v.has("srid") {
		l.SRID = 4326
	}
	if l.DataSource == "" || p.isGeoJSON(l.DataSource) {
		return
	}
	if l.Table == "" && !v.has("table") && !v.get("storage").has("table") {
		l.Table = l.ID
	}
	if l.GeometryColumn == "" && !v.has("geometryColumn") && !v.has("geometryField") && !v.get("storage").has("geometryColumn") {
		v.missing("geometryField", "is required")
	}
}

// storage reads the table and the columns of a layer.
func (p *parser) storage(v value, l *model.Layer) {
	if v.doc == nil {
		return
	}
	var crs value
	for name, member := range v.fields([]string{"table", "geometryColumn", "primaryKey", "srid", "crs", TemporalColumnKey}) {
		switch name {
		case "table":
			l.Table = p.table(member)
		case "geometryColumn":
			l.GeometryColumn = p.column(member)
		case "primaryKey":
			l.IDColumn = p.column(member)
		case "srid":
			l.SRID, _ = member.integer(1, model.MaxSRID)
		case "crs":
			crs = member
		case TemporalColumnKey: // layerInfo reads it
			l.Extra = member.store(l.Extra)
		default:
			p.keep(member, nil, nil)
		}
	}
	if l.SRID == 0 && crs.doc != nil && !v.has("srid") {
		l.SRID = crsCode(crs.text())
		if l.SRID == 0 {
			crs.fail(model.CodeUnknownValue, "%s is not a known CRS; write it like EPSG:3857", excerpt.Quote(crs.text()))
		}
	}
}

// extent reads the first bounding box, which is the whole extent. It ignores one that cannot be used, because the
// extent is only shown.
func (p *parser) extent(v value, l *model.Layer) {
	if v.doc == nil {
		return
	}
	if temporal := v.get("temporal"); temporal.doc != nil {
		l.Extra = temporal.store(l.Extra)
		if p.describesDatasets() && len(l.Intervals()) == 0 {
			temporal.warn(model.CodeNoEffect, `is left out: write it like {"interval": [["2020-01-01T00:00:00Z", null]]}`)
		}
	}
	p.ignoreOthers(v, "bbox", "crs", "spatial", "temporal")
	if spatial := v.get("spatial"); spatial.doc != nil {
		v = spatial
	}
	boxes := v.get("bbox")
	if l.BBox != nil || boxes.doc == nil || !boxes.expectKind(kindArray) || boxes.count() == 0 {
		return
	}
	first := boxes
	for element := range boxes.elements() {
		if element.kind() == kindArray {
			first = element
		}
		break
	}
	box, valid := numbers(first)
	if !valid {
		return
	}
	if crs := v.get("crs"); crs.doc != nil && crsCode(crs.text()) != 4326 {
		first.warn(model.CodeNoEffect, "the extent is not used: only one in longitudes and latitudes (EPSG:4326) can be")
		return
	}
	if _, problem := boxProblem(box); problem != "" {
		first.warn(model.CodeNoEffect, "the extent is not used: %s", problem)
		return
	}
	l.BBox = box
}

// query reads the limit of a layer's answers and the fixed filter for them. It refuses a filter that it does not
// understand, because hidden rows would become public without it.
func (p *parser) query(v value, l *model.Layer) {
	if v.doc == nil {
		return
	}
	v.refuseHidingMembers("autoFilter")
	if p.clean() {
		p.ignoreOthers(v, "autoFilter", "maxRecordCount")
	}
	if limit := v.get("maxRecordCount"); limit.doc != nil {
		p.pageLimit(limit)
	}
	filter := v.get("autoFilter")
	if filter.doc == nil {
		return
	}
	for name, member := range filter.fields([]string{"cql"}) {
		if name == "" {
			member.fail(model.CodeUnsupported, "a filter that hides rows must be written as cql, like \"cql\": \"status = 'active'\"")
			continue
		}
		if p.problems.dialect < dialects.PrivateLayers {
			l.Filter = "" // the last one counts
		}
		readFilter(l, member)
		if l.Filter != "" {
			member.must("query.autoFilter")
		}
	}
}

// serviceOgc reads what a service says about OGC API Features.
func (p *parser) serviceOgc(v value, parts *serviceParts) {
	if !v.expectKind(kindObject) {
		return
	}
	v.refuseHidingMembers("collectionsEnabled")
	if p.clean() {
		p.ignoreOthers(v, "collectionsEnabled", "itemLimit")
	}
	if shown := v.get("collectionsEnabled"); shown.doc != nil {
		parts.hide(shown, shown.boolean(), "ogc.collectionsEnabled is false")
	}
	if limit := v.get("itemLimit"); limit.doc != nil {
		p.pageLimit(limit)
	}
}

// pageLimit keeps the smallest limit of all services and layers, because an environment has one limit.
func (p *parser) pageLimit(v value) {
	n, ok := v.integer(1, 1<<31-1)
	if ok && (p.limit == 0 || n < p.limit) {
		p.limit = n
		p.limited = v
	}
}

// applyPageLimit uses the limit if appsettings.json has none.
func (p *parser) applyPageLimit() {
	s := &p.model.Settings
	if source, given := s.Sources["Ogc.MaxLimit"]; p.limit == 0 || (given && model.OriginOf(source) == model.FromEnvironment) {
		return
	}
	p.limited.need("a limit of pages")
	s.Ogc.MaxLimit = min(p.limit, maxLimit)
	p.noteSource(p.limited, "Ogc.MaxLimit")
}

// serverSettings reads the settings that Honua.Server keeps in metadata.json. What appsettings.json says overrides them.
func (p *parser) serverSettings() {
	server := p.metadata.get("server")
	if server.doc == nil || !server.expectKind(kindObject) {
		return
	}
	for name, member := range server.fields([]string{"cors", "allowedHosts"}) {
		switch name {
		case "cors":
			member.need("server.cors")
			p.cors(member)
			if !member.has("enabled") {
				p.model.Settings.Cors.Enabled = len(p.model.Settings.Cors.AllowedOrigins) > 0
			}
		case "allowedHosts":
			if string(member.compact()) != `["*"]` {
				p.keep(member, nil, nil)
			}
		default:
			p.keep(member, nil, nil)
		}
	}
}

// crsCode returns the EPSG code in the name of a reference system, as OGC documents write it, or 0.
func crsCode(name string) int {
	name = strings.TrimSpace(name)
	upper := strings.ToUpper(name)
	if strings.HasSuffix(upper, "CRS84") || strings.HasSuffix(upper, "CRS84H") {
		return 4326
	}
	if !strings.Contains(upper, "EPSG") {
		if _, err := strconv.Atoi(name); err != nil {
			return 0
		}
	}
	digits := name[strings.LastIndexAny(name, ":/")+1:]
	code, err := strconv.Atoi(digits)
	if err != nil || code < 1 || code > model.MaxSRID {
		return 0
	}
	return code
}
