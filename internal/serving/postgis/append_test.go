package postgis

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// cityMapping returns the mapping for a table with the common column types, and cityRow one of its rows in binary format.
func cityMapping(t testing.TB) *mapping {
	t.Helper()
	names := map[string]string{"id": "int4", "geom": "geometry", "name": "text", "population": "int4", "area": "float8",
		"capital": "bool", "founded": "date", "seen": "timestamptz"}
	table := &table{schema: "public", name: "cities", quoted: `"public"."cities"`, key: "id", postgis: "public", functions: "public.",
		operators: " OPERATOR(public.", geometryCast: "::public.geometry"}
	for _, name := range []string{"id", "geom", "name", "population", "area", "capital", "founded", "seen"} {
		c := column{name: name, quoted: quote(name), typeName: names[name], geometry: "Point", srid: geo.WGS84}
		if c.typeName == "text" {
			c.category = "S"
		}
		table.columns = append(table.columns, c)
	}
	layer := &model.Layer{ID: "cities", Table: "public.cities", GeometryColumn: "geom", SRID: geo.WGS84}
	for name, kind := range map[string]string{"name": "string", "population": "integer", "area": "number", "capital": "boolean",
		"founded": "date", "seen": "datetime"} {
		layer.Properties = append(layer.Properties, model.Property{Name: name, Type: kind})
	}
	p, err := table.mappingFor(layer)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func cityRow(t testing.TB, p *mapping) [][]byte {
	t.Helper()
	point, err := hex.DecodeString("0101000020e6100000cdcccccccccc02400ad7a3703d6a4840") // SRID=4326;POINT(2.35 48.83)
	if err != nil {
		t.Fatal(err)
	}
	row := [][]byte{{0, 0, 0, 7}, point}
	for i := range p.properties {
		row = append(row, map[string][]byte{
			"name": []byte("Paris"), "population": {0, 0x20, 0x0b, 0x20}, "capital": {1}, "founded": {0, 0, 0, 9},
			"area": binary.BigEndian.AppendUint64(nil, math.Float64bits(105.4)), "seen": make([]byte, 8),
		}[p.properties[i].column.name])
	}
	return row
}

// A feature needs no memory allocations, and a statement few, so that large pages do not burden the garbage
// collector.
func TestAllocations(t *testing.T) {
	p := cityMapping(t)
	row := cityRow(t, p)
	buffer := make([]byte, 0, featureBytes)
	if allocated := testing.AllocsPerRun(100, func() {
		if _, err := p.append(buffer[:0], row, p.properties, wkb.Options{}); err != nil {
			t.Fatal(err)
		}
	}); allocated > 0 {
		t.Errorf("a feature takes %v allocations", allocated)
	}
	q := geo.Query{Limit: 10, Offset: 5, BBox: &geo.BBox{MinX: 1, MinY: 2, MaxX: 4, MaxY: 5}}
	if allocated := testing.AllocsPerRun(100, func() { page(t, p, q) }); allocated > 12 {
		t.Errorf("a statement takes %v allocations", allocated)
	}
}

func page(t testing.TB, p *mapping, q geo.Query) *statement {
	c := &conditions{}
	if err := c.inside(p, q, columnStats{}, true); err != nil {
		t.Fatal(err)
	}
	return p.selectPage(q, c)
}

func BenchmarkFeature(b *testing.B) {
	p := cityMapping(b)
	row := cityRow(b, p)
	buffer := make([]byte, 0, featureBytes)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := p.append(buffer[:0], row, p.properties, wkb.Options{}); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkStatement(b *testing.B) {
	p := cityMapping(b)
	q := geo.Query{Limit: 10, Offset: 5, BBox: &geo.BBox{MinX: 1, MinY: 2, MaxX: 4, MaxY: 5}}
	b.ReportAllocs()
	for b.Loop() {
		page(b, p, q)
	}
}
