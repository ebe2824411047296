package compare

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/export"
)

// asset is a generated feature: a point, a line, or a clockwise ring.
type asset struct {
	positions  [][2]float64
	code, name string
	height     int
}

// inventory is the content of a generated file.
type inventory []asset

func newAsset(r *rand.Rand, geometryType string, serial int) asset {
	x := 8.4 + 0.2*r.Float64()
	y := 47.3 + 0.1*r.Float64()
	const size = 0.0004
	positions := map[string][][2]float64{
		"Point":      {{x, y}},
		"LineString": {{x, y}, {x + size, y + size*r.Float64()}, {x + 2*size, y}},
		"Polygon":    {{x, y}, {x, y + size}, {x + size, y + size}, {x + size, y}, {x, y}},
	}[geometryType]
	streets := []string{"Zürichberg", "Rue de l'Église", "Main Street", "Łąkowa", "Αθηνάς"}
	return asset{positions, fmt.Sprintf("A-%04d", serial), fmt.Sprint(streets[r.IntN(len(streets))], " ", r.IntN(1000)), r.IntN(30)}
}

func (v inventory) clone() inventory {
	v = slices.Clone(v)
	for i := range v {
		v[i].positions = slices.Clone(v[i].positions)
	}
	return v
}

func (a asset) move(to func(x, y float64) (float64, float64)) {
	for i, p := range a.positions {
		a.positions[i][0], a.positions[i][1] = to(p[0], p[1])
	}
}

// exporter writes inventories in one format.
type exporter struct {
	sourceType, geometryType string
	// withIDs means that the layer has the id column "code". Otherwise the features are numbered by their rows.
	withIDs bool
}

func assetColumns() []model.Property {
	return []model.Property{{Name: "code", Type: "string"}, {Name: "name", Type: "string"}, {Name: "height", Type: "integer"}}
}

func (e exporter) feature(t *testing.T, a asset, row int) []byte {
	coordinates := map[string]any{"Point": a.positions[0], "LineString": a.positions, "Polygon": []any{a.positions}}[e.geometryType]
	feature := map[string]any{
		"type": "Feature", "geometry": map[string]any{"type": e.geometryType, "coordinates": coordinates},
		"properties": map[string]any{"code": a.code, "name": a.name, "height": a.height},
	}
	if e.sourceType == model.TypeGeoPackage {
		feature["id"] = row + 1
	}
	text, err := json.Marshal(feature)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// model returns a model with one layer that reads an inventory.
func (e exporter) model(t *testing.T, s store, v inventory) *model.Model {
	t.Helper()
	write := map[string]func(*testing.T, inventory) [][2]string{
		model.TypeGeoJSON: e.geoJSON, model.TypeCSV: e.csv, model.TypeShapefile: e.shapefile, model.TypeGeoPackage: e.geoPackage,
	}[e.sourceType]
	source := model.DataSource{ID: "files", Type: e.sourceType, Dialect: model.NewestDialect}
	all := sha256.New()
	for _, file := range write(t, v) {
		sum := sha256.Sum256([]byte(file[1]))
		all.Write(sum[:])
		s[hex.EncodeToString(sum[:])] = []byte(file[1])
		source.Files = append(source.Files, model.DataFile{Path: "data/assets" + file[0], SHA256: hex.EncodeToString(sum[:]), Size: int64(len(file[1]))})
	}
	source.Data = model.DataFile{Path: source.Files[0].Path, SHA256: hex.EncodeToString(all.Sum(nil))}
	layer := model.Layer{ID: "assets", DataSource: source.ID, GeometryType: "Geometry"}
	if e.withIDs {
		layer.IDColumn = "code"
	}
	return &model.Model{Services: []model.Service{{ID: "gis", Layers: []model.Layer{layer}}}, DataSources: []model.DataSource{source}}
}

// The writers return the ending and the content of each file.

func (e exporter) geoJSON(t *testing.T, v inventory) [][2]string {
	var features []string
	for row, a := range v {
		features = append(features, string(e.feature(t, a, row)))
	}
	return [][2]string{{".geojson", collection(features...)}}
}

func (e exporter) csv(_ *testing.T, v inventory) [][2]string {
	lines := []string{"code,name,height,wkt"}
	for _, a := range v {
		var positions []string
		for _, p := range a.positions {
			positions = append(positions, fmt.Sprintf("%.8f %.8f", p[0], p[1]))
		}
		format := map[string]string{"Point": "POINT (%s)", "LineString": "LINESTRING (%s)", "Polygon": "POLYGON ((%s))"}[e.geometryType]
		lines = append(lines, fmt.Sprintf(`%s,%s,%d,"%s"`, a.code, a.name, a.height, fmt.Sprintf(format, strings.Join(positions, ","))))
	}
	return [][2]string{{".csv", strings.Join(lines, "\n")}}
}

func (e exporter) geoPackage(t *testing.T, v inventory) [][2]string {
	path := filepath.Join(t.TempDir(), "assets.gpkg")
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	file, err := export.NewGeoPackage(t.Context(), path, export.Layer{Name: "assets", Properties: assetColumns(), GeometryType: e.geometryType}, 1<<30)
	must(err)
	for row, a := range v {
		must(file.Add(t.Context(), e.feature(t, a, row)))
	}
	must(file.Close(t.Context()))
	content, err := os.ReadFile(path)
	must(err)
	return [][2]string{{".gpkg", string(content)}}
}

func littleEndian(values ...any) (out []byte) {
	for _, value := range values {
		if number, ok := value.(int); ok {
			value = uint32(number)
		}
		out, _ = binary.Append(out, binary.LittleEndian, value) // all have a fixed size
	}
	return out
}

func (e exporter) shapefile(_ *testing.T, v inventory) [][2]string {
	const (
		headerBytes = 100
		nameBytes   = 80
	)
	words := func(out []byte, size int) []byte { return binary.BigEndian.AppendUint32(out, uint32(size/2)) }
	shapeType := map[string]int{"Point": 1, "LineString": 3, "Polygon": 5}[e.geometryType]
	dbf := littleEndian(3, len(v), uint16(32+3*32+1), uint16(1+8+nameBytes+4), [20]byte{},
		[32]byte{'c', 'o', 'd', 'e', 11: 'C', 16: 8}, [32]byte{'n', 'a', 'm', 'e', 11: 'C', 16: nameBytes},
		[32]byte{'h', 'e', 'i', 'g', 'h', 't', 11: 'N', 16: 4}, byte('\r'))
	var shp, shx []byte
	for row, a := range v {
		shape := littleEndian(shapeType, a.positions[0])
		if e.geometryType != "Point" {
			shape = littleEndian(shapeType, [4]float64{}, 1, len(a.positions), 0, a.positions)
		}
		shx = words(words(shx, headerBytes+len(shp)), len(shape))
		shp = append(words(words(shp, 2*(row+1)), len(shape)), shape...)
		dbf = fmt.Appendf(dbf, " %-8s%s%s%4d", a.code, a.name, strings.Repeat(" ", nameBytes-len(a.name)), a.height)
	}
	withHeader := func(body []byte) string {
		magic := append([]byte{0, 0, 0x27, 0x0a}, make([]byte, 20)...)
		return string(slices.Concat(words(magic, headerBytes+len(body)), littleEndian(1000, shapeType, [8]float64{}), body))
	}
	const wgs84 = `GEOGCS["GCS_WGS_1984",DATUM["D_WGS_1984",SPHEROID["WGS_1984",6378137,298.257223563]],PRIMEM["Greenwich",0],UNIT["Degree",0.017453292519943295]]`
	return [][2]string{{".shp", withHeader(shp)}, {".shx", withHeader(shx)}, {".dbf", string(dbf)}, {".prj", wgs84}, {".cpg", "UTF-8"}}
}
