package export

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress/zstd"
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

const (
	// A row group ends when it reaches either limit. Small row groups let readers skip more features by bounding box.
	// They also save memory, because the writer buffers a whole row group.
	rowGroupRows  = 20_000
	rowGroupBytes = 32 << 20
	// pageBufferBytes is the memory for the page buffers of all columns. Each column gets an equal share, but at least
	// smallestPage and at most largestPage bytes.
	pageBufferBytes = 16 << 20
	smallestPage    = 4 << 10
	largestPage     = 256 << 10

	secondsPerDay = 24 * 60 * 60
)

// boxFields are the fields of the bounding box column (GeoParquet's "covering"), in the order that the specification requires.
var boxFields = []string{"xmin", "ymin", "xmax", "ymax"}

// Parquet writes a GeoParquet 1.1 file. Its columns are the ids, the properties, the geometry as WKB in CRS84, and the
// geometry's bounding box. Features are stored in the order in which they are added.
type Parquet struct {
	layer         Layer
	writer        *parquet.GenericWriter[any]
	geometry, box string   // the names of these columns
	names         []string // the column names of the properties
	// groupRows and groupBytes measure the current row group.
	groupRows, groupBytes int

	bound  orb.Bound
	narrow envelope.Builder  // empty unless the layer has NarrowExtent
	types  map[uint32]string // the geometry types in the file, by their code in WKB

	// These buffers are reused for each feature.
	row    *row
	shape  *wkb.Shape
	values []parquet.Row
}

// NewParquet begins a file. The features must be in CRS84.
func NewParquet(out io.Writer, layer Layer) *Parquet {
	if layer.IDsComplete {
		layer.Key = layer.IDs
	}
	p := &Parquet{
		layer: layer, bound: wkb.EmptyBound(), types: map[uint32]string{},
		row: newRow(layer), shape: newShape(layer), values: make([]parquet.Row, 1),
	}
	schema := parquet.NewSchema("schema", p.columns())
	pageSize := min(max(pageBufferBytes/len(schema.Columns()), smallestPage), largestPage)
	options := []parquet.WriterOption{
		schema,
		parquet.Compression(&zstd.Codec{}),
		parquet.DataPageVersion(1), // every reader supports it
		parquet.PageBufferSize(pageSize),
		parquet.DataPageStatistics(false),
		parquet.SkipPageBounds(p.geometry), // min and max statistics of WKB are meaningless, and can be huge
		// The library's default is DELTA_LENGTH_BYTE_ARRAY, which fastparquet and older versions of Spark cannot read.
		parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain),
	}
	p.writer = parquet.NewGenericWriter[any](out, options...)
	return p
}

// columns returns the file's schema. If names collide, a property keeps its name, and the id, geometry or bbox column gets a suffix.
func (p *Parquet) columns() parquet.Node {
	taken := columnNames{}
	for _, property := range p.layer.Properties {
		p.names = append(p.names, taken.take(property.Name))
	}
	var all orderedGroup
	if p.layer.Key == "" {
		all.add(taken.take("id"), parquet.Optional(parquetType(p.idType())))
	}
	for i, property := range p.layer.Properties {
		all.add(p.names[i], parquet.Optional(parquetType(property.Type)))
	}
	p.geometry = taken.take("geometry")
	all.add(p.geometry, parquet.Optional(parquet.Leaf(parquet.ByteArrayType)))
	var box orderedGroup
	for _, name := range boxFields {
		box.add(name, parquet.Leaf(parquet.DoubleType))
	}
	p.box = taken.take("bbox")
	all.add(p.box, parquet.Optional(box))
	return all
}

func (p *Parquet) idType() string {
	if p.layer.TextIDs {
		return "string"
	}
	return "integer"
}

// orderedGroup keeps its fields in the order in which they were added. A parquet.Group sorts them by name.
type orderedGroup struct {
	parquet.Group

	fields []parquet.Field
}

func (g *orderedGroup) add(name string, node parquet.Node) {
	if g.Group == nil {
		g.Group = parquet.Group{}
	}
	g.Group[name] = node
	g.fields = append(g.fields, parquet.Group{name: node}.Fields()...)
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

func parquetType(propertyType string) parquet.Node {
	switch propertyType {
	case "integer":
		return parquet.Int(64)
	case "number":
		return parquet.Leaf(parquet.DoubleType)
	case "boolean":
		return parquet.Leaf(parquet.BooleanType)
	case "date":
		return parquet.Date()
	case "datetime":
		return parquet.Timestamp(parquet.Microsecond)
	}
	return parquet.String()
}

// parquetValue converts a JSON value for a column of propertyType. The caller must have checked with row.misfit that the
// column can hold the value.
func parquetValue(propertyType string, value []byte) parquet.Value {
	if rawjson.IsNull(value) {
		return parquet.NullValue()
	}
	switch propertyType {
	case "integer":
		return parquet.Int64Value(integerOf(value))
	case "number":
		return parquet.DoubleValue(numberOf(value))
	case "boolean":
		return parquet.BooleanValue(booleanOf(value))
	case "date":
		return parquet.Int32Value(int32(timeOf(value).Unix() / secondsPerDay))
	case "datetime":
		return parquet.Int64Value(timeOf(value).UnixMicro())
	}
	return parquet.ByteArrayValue(textOf(value))
}

// Add writes a feature.
func (p *Parquet) Add(_ context.Context, text []byte) error {
	if err := p.row.read(text); err != nil {
		return err
	}
	if misfit := p.row.misfit(); misfit != nil {
		return misfit
	}
	p.values[0] = p.values[0][:0]
	if err := p.addID(); err != nil {
		return err
	}
	for i, property := range p.layer.Properties {
		p.addValue(parquetValue(property.Type, p.row.values[i]))
	}
	if err := p.addGeometry(); err != nil {
		return err
	}
	if _, err := p.writer.WriteRows(p.values); err != nil {
		return err
	}
	p.groupRows++
	p.groupBytes += len(text)
	if p.groupRows < rowGroupRows && p.groupBytes < rowGroupBytes {
		return nil
	}
	p.groupRows = 0
	p.groupBytes = 0
	return p.writer.Flush()
}

// addValue adds the value of the next column to the current row.
func (p *Parquet) addValue(value parquet.Value) {
	definitionLevel := 1 // every column is optional, or belongs to an optional group
	if value.IsNull() {
		definitionLevel = 0
	}
	p.values[0] = append(p.values[0], value.Level(0, definitionLevel, len(p.values[0])))
}

func (p *Parquet) addID() error {
	if p.layer.Key != "" {
		return nil // the key property already holds the ids
	}
	id := p.row.id
	if !p.layer.TextIDs && !rawjson.IsNull(id) {
		if _, err := strconv.ParseInt(string(id), 10, 64); err != nil {
			return &Misfit{TextIDs: true}
		}
	}
	p.addValue(parquetValue(p.idType(), id))
	return nil
}

// addGeometry adds the geometry and its bounding box. The specification requires a box for every geometry, so an empty
// geometry gets one from +Inf to -Inf. Unlike NaN, that affects neither min(xmin) nor max(xmax).
func (p *Parquet) addGeometry() error {
	if len(p.row.geometry.Type) == 0 {
		for range 1 + len(boxFields) {
			p.addValue(parquet.NullValue())
		}
		return nil
	}
	shape := p.shape
	if err := shape.Read(p.row.geometry); err != nil {
		return err
	}
	p.addValue(parquet.ByteArrayValue(shape.WKB))
	for _, side := range sidesOf(shape.Bound) {
		p.addValue(parquet.DoubleValue(side))
	}
	p.extend(shape)
	if code := shape.Code(); p.types[code] == "" {
		p.types[code] = shape.Type
		if shape.HasZ {
			p.types[code] += " Z"
		}
	}
	return nil
}

func sidesOf(b orb.Bound) []float64 { return []float64{b.Min[0], b.Min[1], b.Max[0], b.Max[1]} }

// Close writes the metadata and completes the file.
func (p *Parquet) Close(context.Context) error {
	documents := map[string]any{
		"geo":           p.metadata(),
		"gdal:metadata": map[string]any{"": p.layer.metadataItems()}, // by metadata domain
		"gdal:schema":   map[string]any{"columns": p.gdalColumns()},
	}
	for _, key := range slices.Sorted(maps.Keys(documents)) {
		text, err := json.Marshal(documents[key])
		if err != nil {
			return err
		}
		p.writer.SetKeyValueMetadata(key, string(text))
	}
	return p.writer.Close()
}

// gdalColumn describes a column to GDAL's Parquet driver.
type gdalColumn struct {
	Type    string `json:"type"`
	Subtype string `json:"subtype,omitempty"`
	Alias   string `json:"alternative_name,omitempty"`
	Comment string `json:"comment,omitempty"`
}

// gdalColumns returns the columns that have an alias or a description, by name.
func (p *Parquet) gdalColumns() map[string]gdalColumn {
	types := map[string]gdalColumn{
		"integer": {Type: "Integer64"}, "number": {Type: "Real"}, "boolean": {Type: "Integer", Subtype: "Boolean"},
		"date": {Type: "Date"}, "datetime": {Type: "DateTime"},
	}
	columns := map[string]gdalColumn{}
	for i, property := range p.layer.Properties {
		column := cmp.Or(types[property.Type], gdalColumn{Type: "String"})
		column.Alias = property.Alias()
		column.Comment = property.Description
		if column.Alias != "" || column.Comment != "" {
			columns[p.names[i]] = column
		}
	}
	return columns
}

// metadata returns the file's GeoParquet metadata. It omits the crs member, which then defaults to CRS84.
func (p *Parquet) metadata() map[string]any {
	types := []string{}
	for _, code := range slices.Sorted(maps.Keys(p.types)) {
		types = append(types, p.types[code])
	}
	covering := map[string][]string{}
	for _, name := range boxFields {
		covering[name] = []string{p.box, name}
	}
	column := map[string]any{"encoding": "WKB", "geometry_types": types, "covering": map[string]any{"bbox": covering}}
	box := p.bbox()
	isOmitted := p.layer.OmitsCrossingBBox && box.Left() > box.Right()
	if !p.bound.IsEmpty() && !isOmitted {
		column["bbox"] = sidesOf(box)
	}
	return map[string]any{"version": "1.1.0", "primary_column": p.geometry, "columns": map[string]any{p.geometry: column}}
}

// extend adds a geometry to the file's extent.
func (p *Parquet) extend(s *wkb.Shape) {
	p.bound = wkb.Union(p.bound, s.Bound)
	switch {
	case !p.layer.NarrowExtent || p.narrow.IsWide():
	case envelope.IsWide(s.Bound):
		geometry, _ := wkb.Decode(s.WKB) // it has just been encoded
		p.narrow.AddGeometry(geometry)
	default:
		p.narrow.AddBox(s.Bound)
	}
}

// bbox returns the file's extent. As in RFC 7946, its west is greater than its east if it crosses the antimeridian.
func (p *Parquet) bbox() orb.Bound {
	narrow, found := p.narrow.Bound()
	if !found || p.narrow.IsWide() || narrow == p.bound {
		return p.bound
	}
	box := geo.OnMap(&geo.BBox{MinX: narrow.Left(), MaxX: narrow.Right()})
	return orb.Bound{Min: orb.Point{box.MinX, narrow.Bottom()}, Max: orb.Point{box.MaxX, narrow.Top()}}
}
