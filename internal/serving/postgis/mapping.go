package postgis

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// mapping says how a layer reads its table: which columns, and in which form.
type mapping struct {
	table      *table
	id         *column
	idForm     form
	geometry   *column
	srid       int     // the geometries' own reference system
	pole       float64 // see poleOf
	properties []property
	unlisted   []*column               // only the layer's own filter reads them
	formats    []int16                 // binary, for the columns of a row and one more
	guard      string                  // precedes the table in FROM; see requireRowSecurity
	factKey    string                  // names table and geometry column
	systems    atomic.Pointer[systems] // of the rows, if the column does not declare one
	// wraps is how many world widths geometries can be away from the map.
	wraps atomic.Int32
}

// property is one column that features show.
type property struct {
	column   *column
	declared string // its property type
	form     form
	key      []byte // its name as JSON, followed by a colon
}

// mappingFor returns the mapping with which a layer reads the table. If the table no longer fits the layer, the error wraps
// ErrUnavailable.
func (t *table) mappingFor(layer *model.Layer) (*mapping, error) {
	if kept, ok := t.mappings.Load(layer); ok {
		if p, ok := kept.(*mapping); ok {
			return p, nil
		}
	}
	p, err := t.newMapping(layer)
	if err == nil {
		p.factKey = quote(t.schema, t.name, p.geometry.name)
		p.formats = slices.Repeat([]int16{binaryFormat}, p.width()+1)
		t.mappings.Store(layer, p)
	}
	return p, err
}

// width returns the number of columns of a row with all properties.
func (p *mapping) width() int { return len(p.properties) + 2 }

func (t *table) newMapping(layer *model.Layer) (*mapping, error) {
	p := &mapping{table: t, id: t.column(t.idColumn(layer)), geometry: t.column(layer.GeometryColumn), srid: layer.SRID}
	if p.id == nil || p.geometry == nil || !p.geometry.hasType("geometry", "geography") || t.postgis == "" {
		return nil, changed(layer, "its id or geometry column is gone")
	}
	if err := p.requireRowSecurity(layer); err != nil {
		return nil, err
	}
	p.pole = poleOf(p.srid)
	p.idForm = p.id.idForm()
	if len(layer.Properties) == 0 {
		for i := range t.columns {
			if c := &t.columns[i]; c.natural() != "" && c != p.geometry && layer.ShowsColumn(c.name) {
				p.show(c, model.Property{Type: c.natural()}, layer)
			}
		}
	}
	for _, declared := range layer.Properties {
		c := t.column(declared.Name)
		if c == nil || !c.holds(declared.Type) {
			return nil, changed(layer, fmt.Sprintf("column %q is gone or of another type", declared.Name))
		}
		p.show(c, declared, layer)
	}
	for _, name := range geo.UnlistedInFilter(layer) {
		if c := t.column(name); c != nil && c != p.geometry && c.natural() != "" { // else the filter cannot be read
			p.unlisted = append(p.unlisted, c)
		}
	}
	return p, nil
}

func changed(layer *model.Layer, what string) error {
	return fmt.Errorf("%w: table %s: %s", geo.ErrUnavailable, layer.Table, what)
}

func (p *mapping) show(c *column, declared model.Property, layer *model.Layer) {
	// Marshalling a string cannot fail.
	key, _ := json.Marshal(c.name)
	shown := property{column: c, declared: declared.Type, form: c.form(declared.Type), key: append(key, ':')}
	if layer.ExplicitTimes && c.lacksZone(declared.Type) {
		shown.setZone(declared.TimeZone)
	}
	p.properties = append(p.properties, shown)
}

// column returns the column of a property that features show.
func (p *mapping) column(name string) *column {
	for i := range p.properties {
		if p.properties[i].column.name == name {
			return p.properties[i].column
		}
	}
	return nil
}

// filtered returns the column of a property in a filter.
func (p *mapping) filtered(name string) *column {
	for _, c := range p.unlisted {
		if c.name == name {
			return c
		}
	}
	return p.column(name)
}

// idColumn returns the column of feature ids: the one that the layer names, or else the primary key.
func (t *table) idColumn(layer *model.Layer) string {
	if layer.IDColumn != "" {
		return layer.IDColumn
	}
	return t.key
}

// idForm returns the form of ids: whole numbers as numbers, everything else as text.
func (c *column) idForm() form {
	if c.hasType("int2", "int4", "int8") {
		return c.numeric()
	}
	return form{after: asText, write: appendString}
}

// append adds one row, which has these properties, as a GeoJSON Feature. If its geometry cannot be shown, the feature has
// none, and the error says why.
func (p *mapping) append(out []byte, row [][]byte, properties []property, o wkb.Options) ([]byte, error) {
	out = append(out, `{"type":"Feature"`...)
	if row[0] != nil {
		out = p.idForm.write(append(out, `,"id":`...), row[0])
	}
	out = append(out, `,"geometry":`...)
	var problem error
	if row[1] == nil {
		out = appendNull(out)
	} else {
		begin := len(out)
		out, problem = wkb.AppendGeoJSON(out, row[1], o)
		if problem != nil {
			out = appendNull(out[:begin])
		}
	}
	out = append(out, `,"properties":{`...)
	for i := range properties {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, properties[i].key...)
		if raw := row[i+2]; raw == nil {
			out = appendNull(out)
		} else {
			out = properties[i].form.write(out, raw)
		}
	}
	return append(out, "}}"...), problem
}
