package dataset

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// store adds a file to the node's disk.
func (l *lab) store(name string, content []byte) model.DataFile {
	file := model.DataFile{Path: name, SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))}
	l.must(os.WriteFile(filepath.Join(l.data, file.SHA256), content, 0o600))
	return file
}

// pointsIn returns a source with points, as x, y, x, y, …. It is a Shapefile if crs is a .prj, and otherwise GeoJSON.
func (l *lab) pointsIn(crs string, xy []float64) model.DataSource {
	if !strings.Contains(crs, "[") {
		var points []string
		for p := range slices.Chunk(xy, 2) {
			points = append(points, shape("Point", fmt.Sprintf("[%f,%f]", p[0], p[1])))
		}
		text := collectionOf(points...)
		if crs != "" {
			text = fmt.Sprintf(`{"crs":{"properties":{"name":%q}},`, crs) + text[1:]
		}
		return model.DataSource{Type: model.TypeGeoJSON, Files: []model.DataFile{l.store("a.geojson", []byte(text))}}
	}
	shp := append([]byte{0, 0, 0x27, 0x0a}, make([]byte, 32)...)
	shp, _ = binary.Append(shp, binary.LittleEndian, [8]float64{xy[0], xy[1], xy[0], xy[1]})
	for p := range slices.Chunk(xy, 2) {
		shp, _ = binary.Append(append(shp, 0, 0, 0, 1, 0, 0, 0, 10, 1, 0, 0, 0), binary.LittleEndian, p)
	}
	return model.DataSource{Type: model.TypeShapefile, Files: []model.DataFile{l.store("a.shp", shp), l.store("a.prj", []byte(crs))}}
}

func geographic(datum, spheroid string) string {
	return `GEOGCS["GCS",DATUM["` + datum + `",SPHEROID["s",` + spheroid + `]],PRIMEM["Greenwich",0.0],UNIT["Degree",0.0174532925199433]]`
}

func projected(base, method, parameters string) string {
	text := `PROJCS["Grid",` + base + `,PROJECTION["` + method + `"]`
	for parameter := range strings.FieldsSeq(parameters) {
		name, value, _ := strings.Cut(parameter, "=")
		text += `,PARAMETER["` + name + `",` + value + `]`
	}
	return text + `,UNIT["Meter",1.0]]`
}

// The expected positions are those of GDAL 3.6.2 with PROJ 9.1.1.
func TestCRSIsObeyedOrRefused(t *testing.T) {
	const (
		grs80 = "6378137.0,298.257222101"
		utm32 = "False_Easting=500000 Central_Meridian=9 Scale_Factor=0.9996"
	)
	var (
		nad83   = geographic("D_North_American_1983", grs80)
		etrs89  = geographic("D_ETRS_1989", grs80)
		unnamed = projected(geographic("D_unknown", grs80), "Transverse_Mercator", utm32)
		lo19    = projected(geographic("D_Hartebeesthoek_1994", "6378137.0,298.257223563"), "Transverse_Mercator_South_Orientated", "central_meridian=19")
		krovak  = projected(geographic("D_S_JTSK", "6377397.155,299.1528128"), "Krovak",
			"Pseudo_Standard_Parallel_1=78.5 Scale_Factor=0.9999 Azimuth=30.28813975277778 Longitude_Of_Center=24.83333333333333 Latitude_Of_Center=49.5")
		inUTM  = []float64{534095.236, 5794523.631}
		kassel = []float64{9.5, 52.3}
	)
	for name, test := range map[string]struct {
		crs  string
		srid int
		xy   []float64
		want []float64 // the last feature; nil if the layer is refused
		says string
	}{
		"axes of the method":  {lo19, 0, []float64{53000, 3755000}, []float64{18.426849, -33.920580}, ""},
		"and the same srid":   {lo19, 2048, []float64{53000, 3755000}, []float64{18.426849, -33.920580}, ""},
		"Krovak, positive":    {krovak, 0, []float64{1043627.83, 744429.73}, []float64{14.4, 50.08}, ""},
		"Krovak, negative":    {krovak, 0, []float64{-744429.73, -1043627.83}, []float64{14.4, 50.08}, ""},
		"NAD83 in Guam":       {nad83, 0, []float64{-66.1, 18.4, 173.2, 52.9, 144.8, 13.5}, []float64{144.8, 13.5}, ""},
		"NAD27 in Alaska":     {"EPSG:4267", 0, []float64{-149.9, 61.2}, []float64{-149.902222, 61.199444}, "accuracy of only 12 m"},
		"3D":                  {"EPSG:4937", 4258, kassel, kassel, ""},
		"compound code":       {"EPSG:5555", 0, inUTM, kassel, ""},
		"compound name":       {"urn:ogc:def:crs,crs:EPSG::25832,crs:EPSG::5783", 0, inUTM, kassel, ""},
		"compound srid":       {"", 5555, inUTM, kassel, ""},
		"across a border":     {"EPSG:4277", 0, []float64{2.5, 52, -1, 52, -0.098390664, 51.49948829}, []float64{-0.1, 51.5}, "1 of 3 features lie just outside"},
		"only beyond it":      {"EPSG:4277", 0, []float64{2.5, 52}, nil, `datum "Ordnance Survey of Great Britain 1936"`},
		"one in a gap":        {"EPSG:4214", 0, []float64{108, 36, 108, 37, 116.4, 39.9}, nil, `datum "Beijing 1954" to WGS 84 is known here for the place of 1 of 3`},
		"far from the datum":  {"EPSG:4277", 0, []float64{52, 30}, nil, "outside the area of the datum"},
		"swapped axes":        {"EPSG:4277", 0, []float64{52, -1}, nil, "x and y seem to be swapped"},
		"unknown datum":       {"EPSG:4610", 4610, []float64{116.4, 39.9}, nil, "\"Xian_1980\" to WGS 84 is known here; convert the file with `ogr2ogr -t_srs EPSG:4326 a-converted.gpkg a.geojson`"},
		"a code of Esri":      {"", 102013, []float64{1e5, 2e6}, nil, "-s_srs ESRI:102013"},
		"unknown srid":        {"", 4610, []float64{116.4, 39.9}, nil, "-s_srs EPSG:4610"},
		"unknown method":      {projected(etrs89, "Robinson", ""), 0, inUTM, nil, "projection Robinson"},
		"unknown parameter":   {projected(etrs89, "Transverse_Mercator", utm32+" Height=900"), 0, inUTM, nil, `parameter "Height"`},
		"unknown axes":        {strings.Replace(projected(etrs89, "Transverse_Mercator", utm32), `UNIT["Meter"`, `AXIS["X",WEST],AXIS["Y",NORTH],UNIT["Meter"`, 1), 0, inUTM, nil, "axes to the west"},
		"shifted Mercator":    {projected(etrs89, "Mercator_1SP", "latitude_of_origin=50"), 0, inUTM, nil, "latitude of origin"},
		"ambiguous method":    {"EPSG:31300", 0, []float64{150000, 170000}, nil, "EPSG:31370"},
		"datum from srid":     {unnamed, 25832, inUTM, kassel, "that of srid 25832 is used"},
		"but not the zone":    {unnamed, 25833, inUTM, nil, "is not srid 25833"},
		"nor the ellipsoid":   {strings.Replace(unnamed, "6378137.0", "6378140.0", 1), 25832, inUTM, nil, "is not srid 25832"},
		"undefined":           {`LOCAL_CS["Undefined Cartesian SRS"]`, 0, inUTM, nil, "set srid (--srid)"},
		"undefined with srid": {`LOCAL_CS["Undefined Cartesian SRS"]`, 25832, inUTM, kassel, ""},
		"unknown name":        {"ESRI:102329", 25832, inUTM, kassel, "it is read as srid 25832"},
		"wrong code in file":  {"EPSG:25832", 4326, kassel, nil, "`ogr2ogr -a_srs EPSG:4326 a-converted.gpkg a.geojson`"},
		"wrong srid":          {"EPSG:4326", 25832, kassel, nil, "is not srid 25832"},
		"unusable srid":       {"EPSG:4326", 4610, kassel, nil, "is not srid 4610"},
		"equivalent srid":     {"EPSG:4258", 4326, kassel, kassel, ""},
		"degrees with srid":   {"", 2436, kassel, nil, "look like degrees"},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			source := l.pointsIn(test.crs, test.xy)
			layer := &model.Layer{SRID: test.srid, GeometryType: "Point"}
			source.Dialect = model.Dialect(5)
			x := l.open(l.start(Config{}), SpecOf(source, layer))
			findings := slices.DeleteFunc(x.Check(layer), func(f geo.Finding) bool { return f.Code != geo.CodeSRID })
			refused := slices.ContainsFunc(findings, func(f geo.Finding) bool { return !f.Warning })
			if (len(findings) == 0) != (test.says == "") || refused != (test.want == nil) || (test.says != "" && !strings.Contains(findings[0].Message, test.says)) {
				t.Fatalf("the findings are %v", findings)
			}
			if refused {
				return
			}
			var point struct{ Coordinates [2]float64 }
			l.must(json.Unmarshal(x.Geometry(x.Len()-1), &point))
			if got := point.Coordinates; math.Hypot(got[0]-test.want[0], got[1]-test.want[1]) > 5e-5 {
				t.Errorf("it is served at %v, want %v", got, test.want)
			}
		})
	}
	// The released dialect keeps its result, although that is wrong, because nodes of 0.4.0 serve it for the same digest.
	l := newLab(t)
	source := l.pointsIn(lo19, []float64{53000, 3755000})
	if got := string(l.open(l.start(Config{}), SpecOf(source, &model.Layer{})).Geometry(0)); !strings.Contains(got, ",33.92") {
		t.Errorf("the dialect of 0.4.0 serves %s", got)
	}
}

func TestGeoPackageWithUnmergedEditsIsRefused(t *testing.T) {
	l := newLab(t)
	files := []model.DataFile{l.store("my wells.gpkg", []byte("SQLite format 3\x00")), l.store("my wells.gpkg-wal", []byte("frames"))}
	source := model.DataSource{Type: model.TypeGeoPackage, Dialect: model.Dialect(5), Files: files}
	_, err := l.start(Config{}).Open(t.Context(), SpecOf(source, &model.Layer{}))
	if err == nil || !strings.Contains(err.Error(), "`sqlite3 'my wells.gpkg' 'PRAGMA wal_checkpoint(TRUNCATE)'`") {
		t.Errorf("got %v", err)
	}
}

func TestMessagesQuoteNoFeature(t *testing.T) {
	for _, text := range []string{
		`{"type":"secret","lat":1}`,
		`{"type":"secret"}` + "\n" + `{"type":"secret"}`,
		collectionOf(shape("Point", "[1,2]"), shape("secret", "[1,2]")),
		collectionOf(shape("Point", "[4711,4711]")),
	} {
		for _, dialect := range []model.Dialect{model.Dialect(3), model.Dialect(4), model.Dialect(5)} {
			l := newLab(t)
			spec := l.commit(text)
			spec.Dialect = dialect
			x, err := l.start(Config{}).Open(t.Context(), spec)
			said := fmt.Sprint(err)
			if err == nil {
				said = fmt.Sprint(x.Check(&model.Layer{GeometryType: "Point"}))
				x.Close()
			}
			if said == "[]" || strings.Contains(said, "secret") || strings.Contains(said, "4711") {
				t.Errorf("dialect %d says of %s: %s", dialect, text, said)
			}
		}
	}
}
