package sqlite

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// mapping says how a layer reads its table.
type mapping struct {
	file  *file
	table *table
	id    *column
	// properties are the columns of a row. Features show the first ones; only the layer's own filter reads the others.
	properties []property
	shown      []property
}

// property is one column that a layer reads.
type property struct {
	column   *column
	name     string // as the layer spells it
	declared string
	key      []byte // its name as JSON, followed by a colon
	// keepsLocal means that a time without a zone is shown without one, and not as UTC.
	keepsLocal bool
}

// mappingFor returns the mapping with which a layer reads the table. If the table no longer fits the layer, the error wraps
// ErrUnavailable.
func (t *table) mappingFor(layer *model.Layer) (*mapping, error) {
	p := &mapping{table: t, id: t.column(t.idColumn(layer))}
	if t.name == "" || t.geometry == "" || p.id == nil {
		return nil, fmt.Errorf("%w: table %q: the table, its geometry or its id column is gone", geo.ErrUnavailable, layer.Table)
	}
	if len(layer.Properties) == 0 {
		for i := range t.columns {
			if c := &t.columns[i]; c.shows != "" && c.name != t.geometry && layer.ShowsColumn(c.name) {
				p.read(c, model.Property{Name: c.name, Type: c.shows}, layer)
			}
		}
	}
	for _, declared := range layer.Properties {
		c := t.column(declared.Name)
		if c == nil || !c.holds(declared.Type) {
			return nil, fmt.Errorf("%w: table %q: column %q is gone or of another type", geo.ErrUnavailable, layer.Table, declared.Name)
		}
		p.read(c, declared, layer)
	}
	p.shown = p.properties
	for _, name := range geo.UnlistedInFilter(layer) {
		if c := t.column(name); c != nil && c.name != t.geometry && c.shows != "" { // else the filter cannot be read
			p.read(c, model.Property{Name: name, Type: c.shows}, layer)
		}
	}
	return p, nil
}

func (p *mapping) read(c *column, declared model.Property, layer *model.Layer) {
	// Marshalling a string cannot fail.
	key, _ := json.Marshal(declared.Name)
	p.properties = append(p.properties, property{
		column: c, name: declared.Name, declared: declared.Type, key: append(key, ':'),
		keepsLocal: layer.ExplicitTimes && declared.Type == "datetime" && declared.TimeZone == "",
	})
}

// narrow drops the columns that a query neither shows, nor filters or sorts by.
func (p *mapping) narrow(q geo.Query) {
	if q.Columns == nil {
		return
	}
	needed := q.Where.Properties()
	for _, by := range q.Sort {
		needed = append(needed, by.Property)
	}
	var shown, others []property
	for i, one := range p.properties {
		switch {
		case i < len(p.shown) && q.Columns[one.name]:
			shown = append(shown, one)
		case slices.Contains(needed, one.name):
			others = append(others, one)
		}
	}
	p.shown = shown
	p.properties = slices.Concat(shown, others)
}

func (p *mapping) property(name string) (int, bool) {
	for i := range p.properties {
		if p.properties[i].name == name {
			return i, true
		}
	}
	return 0, false
}

// options returns how to write the file's coordinates in a reference system.
func (p *mapping) options(crs geo.CRS) (wkb.Options, error) {
	o := wkb.Options{NorthFirst: crs.NorthFirst}
	if crs.EPSG() == p.table.srid {
		return o, nil
	}
	to, err := p.table.converterTo(crs)
	o.Transform = to.position
	o.Replace = to.trace
	if geo.WorldWidth(p.table.srid) == 0 {
		o.Turn = geo.WorldWidth(crs.EPSG())
	}
	return o, err
}

// transform returns the function that converts coordinates from the table's system to another one.
func (t *table) transform(to int) (projection.Function, error) {
	target, err := projection.NodeFileRules().ByCode(to)
	if err != nil || t.system == nil {
		return nil, fmt.Errorf("%w: EPSG:%d", geo.ErrCRS, to)
	}
	return t.system.To(target.Extrapolating()), nil
}

// wraps returns how many world widths the table's geometries can be away from the map.
func (p *mapping) wraps(ctx context.Context) int {
	if geo.WorldWidth(p.table.srid) == 0 { // a system such as New Zealand's goes on beyond the antimeridian
		return 1
	}
	if p.table.tree.name == "" {
		return geo.MaxWraps
	}
	root, err := p.file.root(ctx, p.table)
	switch {
	case err != nil:
		return geo.MaxWraps
	case root == nil:
		return 0
	}
	return root.Wraps()
}

// append adds one row — id, geometry, properties — as a GeoJSON Feature. If its geometry cannot be shown, the feature
// has none, and the error says why. note is called for each property that is not shown as it is stored.
func (p *mapping) append(out []byte, row []any, o wkb.Options, note func(row []any, property string, problem error)) ([]byte, error) {
	out = append(out, `{"type":"Feature"`...)
	if row[0] != nil {
		out, _ = stored.AppendJSON(append(out, `,"id":`...), "", row[0]) // an id that cannot be shown is null
	}
	out = append(out, `,"geometry":`...)
	begin := len(out)
	out, problem := p.table.appendGeometry(out, row[1], o)
	if problem != nil {
		out = append(out[:begin], "null"...)
	}
	out = append(out, `,"properties":{`...)
	for i, shown := range p.shown {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, shown.key...)
		var altered error
		out, altered = stored.AppendJSON(out, shown.declared, row[i+2])
		if altered != nil {
			note(row, shown.name, altered)
		}
		if text, isText := row[i+2].(string); isText && shown.keepsLocal && isLocalTime(text) {
			out = instant.ReplaceAssumedUTC(out, nil)
		}
	}
	return append(out, "}}"...), problem
}

func isLocalTime(text string) bool {
	_, _, isTime := instant.Parse(text)
	return isTime && !instant.HasZone([]byte(text))
}

func (t *table) appendGeometry(out []byte, value any, o wkb.Options) ([]byte, error) {
	if value == nil || stored.IsBlank(value) {
		return append(out, "null"...), nil
	}
	geometry, err := stored.GeometryIn(t.srid, value)
	if err != nil {
		return out, err
	}
	return wkb.AppendGeoJSON(out, geometry.WKB, o)
}
