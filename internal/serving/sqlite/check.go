package sqlite

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// check compares a layer with the file's description of the table.
func (t *table) check(layer *model.Layer) []geo.Finding {
	if t.name == "" || len(t.columns) == 0 {
		return []geo.Finding{{Field: "table", Code: geo.CodeTable, Message: fmt.Sprintf(
			"found no table %q with features in the file%s", layer.Table, spelling.Suggest(layer.Table, t.others))}}
	}
	findings := t.checkGeometry(layer)
	findings = append(findings, t.checkID(layer)...)
	for i, p := range layer.Properties {
		findings = append(findings, t.checkProperty(i, p)...)
	}
	if len(layer.Properties) == 0 {
		findings = append(findings, t.checkHidden()...)
	}
	return findings
}

// checkHidden lists the columns that a layer without declared properties cannot
// show.
func (t *table) checkHidden() []geo.Finding {
	var hidden []string
	for _, c := range t.columns {
		if c.shows == "" && c.name != t.geometry {
			hidden = append(hidden, fmt.Sprintf("%q (%s)", c.name, cmp.Or(c.declared, "binary")))
		}
	}
	if len(hidden) == 0 {
		return nil
	}
	return []geo.Finding{{Field: "properties", Code: geo.CodeHidden, Warning: true, Message: fmt.Sprintf(
		"columns of %q that features cannot show: %s", t.name, strings.Join(hidden, ", "))}}
}

func (t *table) checkGeometry(layer *model.Layer) []geo.Finding {
	if t.geometry == "" { // only in databases that are not GeoPackages; those name the column
		return []geo.Finding{{Field: "geometryColumn", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"found no column %q in %q%s", layer.GeometryColumn, t.name, t.suggestGeometry(layer.GeometryColumn))}}
	}
	if !strings.EqualFold(t.geometry, layer.GeometryColumn) {
		return []geo.Finding{{Field: "geometryColumn", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"the file's column of geometries in %q is %q; expected %q%s", t.name, t.geometry, layer.GeometryColumn,
			spelling.Suggest(layer.GeometryColumn, t.columnNames()))}}
	}
	var findings []geo.Finding
	if t.kind != "" && !strings.EqualFold(t.kind, "GEOMETRY") && !geo.FitsType(wkb.LinearType(t.kind), layer.GeometryType) {
		findings = append(findings, geo.Finding{Field: "geometryType", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"column %q: found %s; expected %s", t.geometry, t.kind, layer.GeometryType)})
	}
	if wanted := (geo.CRS{SRID: layer.SRID}); t.srid != wanted.EPSG() {
		return append(findings, geo.Finding{Field: "srid", Code: geo.CodeSRID, Message: fmt.Sprintf(
			"column %q: found %d; expected %d", t.geometry, t.srid, layer.SRID)})
	}
	if t.system == nil {
		findings = append(findings, geo.Finding{Field: "srid", Code: geo.CodeSRID, Message: fmt.Sprintf(
			"found %d, which cannot be converted here: %s; `ogr2ogr -t_srs EPSG:%d out.gpkg in.gpkg` converts the file", t.srid, t.problem, geo.WGS84)})
	}
	if t.assumed {
		findings = append(findings, geo.Finding{Field: "srid", Code: geo.CodeSRID, Warning: true, Message: fmt.Sprintf(
			"the file names no CRS for %q; the layer's is taken, %d", t.name, t.srid)})
	}
	return findings
}

// suggestGeometry suggests a column with a similar name, or else one that programs use for geometries.
func (t *table) suggestGeometry(wanted string) string {
	if similar := spelling.Suggest(wanted, t.columnNames()); similar != "" {
		return similar
	}
	for _, c := range t.columns {
		if name := strings.ToLower(c.name); strings.Contains(name, "geom") || strings.Contains(name, "shape") || name == "wkt" || name == "wkb" {
			return fmt.Sprintf("; did you mean %q?", c.name)
		}
	}
	return ""
}

func (t *table) checkID(layer *model.Layer) []geo.Finding {
	finding := geo.Finding{Field: "idColumn", Code: geo.CodeID}
	c := t.column(t.idColumn(layer))
	switch {
	case layer.IDColumn == "" && c == nil:
		finding.Message = fmt.Sprintf("found no integer primary key in %q; expected one, or idColumn to name a unique column", t.name)
	case c == nil:
		finding.Message = fmt.Sprintf("found no column %q in %q%s", layer.IDColumn, t.name, spelling.Suggest(layer.IDColumn, t.columnNames()))
	case c.shows == "":
		finding.Message = fmt.Sprintf("found column %q of type %s; expected an integer or a text", c.name, c.declared)
	case !c.unique:
		finding.Warning = true
		finding.Message = fmt.Sprintf("column %q has no unique index of its own; expected unique ids. Otherwise the layer gets slower from page to page", c.name)
	case !c.notNull:
		finding.Warning = true
		finding.Message = fmt.Sprintf("column %q has rows without a value; expected an id in each. Otherwise the layer gets slower from page to page", c.name)
	default:
		return nil
	}
	return []geo.Finding{finding}
}

func (t *table) checkProperty(index int, p model.Property) []geo.Finding {
	c := t.column(p.Name)
	if c == nil {
		return []geo.Finding{{Field: fmt.Sprintf("properties[%d].name", index), Code: geo.CodeProperty,
			Message: fmt.Sprintf("found no column %q%s", p.Name, spelling.Suggest(p.Name, t.columnNames()))}}
	}
	if !c.holds(p.Type) {
		return []geo.Finding{{Field: fmt.Sprintf("properties[%d].type", index), Code: geo.CodeProperty,
			Message: fmt.Sprintf("column %q: found %s; expected %s", p.Name, c.declared, p.Type)}}
	}
	return nil
}

func (t *table) columnNames() []string {
	names := make([]string, 0, len(t.columns))
	for _, c := range t.columns {
		names = append(names, c.name)
	}
	return names
}

// idColumn returns the column of feature ids: the one that the layer names, or else
// the integer primary key.
func (t *table) idColumn(layer *model.Layer) string {
	if layer.IDColumn != "" {
		return layer.IDColumn
	}
	return t.key
}
