//go:build system

package ogc

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// python is Debian's own Python, because QGIS and OWSLib are installed for it.
const python = "/usr/bin/python3"

// national is a layer that PostGIS and GeoPackages store in a national system in metres, UTM 32.
const national = "national"

// shownLayers returns the GeoJSON of one layer for each kind of geometry. Most features lie beyond the first page, and some
// have no geometry. Debian's QGIS guesses the type of a column from the first features, shows 0 for a missing small integer
// or boolean, and drops fractions of seconds; the data avoid all of that.
func shownLayers() map[string]string {
	layers := map[string]string{}
	for name, geometry := range map[string]func(x, y float64) string{
		"points": func(x, y float64) string { return fmt.Sprintf(`{"type":"Point","coordinates":[%v,%v]}`, x, y) },
		"lines": func(x, y float64) string {
			return fmt.Sprintf(`{"type":"LineString","coordinates":[[%v,%v,1.5],[%v,%v,-2]]}`, x, y, x+1, y+0.123456789)
		},
		"areas": func(x, y float64) string {
			return fmt.Sprintf(`{"type":"MultiPolygon","coordinates":[[[[%[1]v,%[2]v],[%[3]v,%[2]v],[%[3]v,%[4]v],[%[1]v,%[2]v]]],`+
				`[[[%[5]v,%[2]v],[%[6]v,%[2]v],[%[6]v,%[4]v],[%[5]v,%[2]v]]]]}`, x, y, x+1, y+1, x+2, x+3)
		},
	} {
		var features []string
		for i := range 30 {
			properties := map[string]any{
				"code": fmt.Sprintf("%03d", i), "count": -2147483647 + i, "wide": 5000000000 + i, "share": 26.75 - float64(i)/8, "open": i%2 == 0,
				"day": time.Date(1850, 1, 1+i, 0, 0, 0, 0, time.UTC).Format(time.DateOnly), "at": fmt.Sprintf("2020-01-02T03:04:%02dZ", i),
				"name": fmt.Sprintf("Zürich\n\"%d\" 'it''s'", i),
			}
			if i%4 == 3 {
				for _, name := range []string{"wide", "share", "day", "at", "name"} {
					properties[name] = nil
				}
			}
			shape := geometry(float64(i*11)-170, float64(i*5)-70)
			if i%10 == 7 {
				shape = "null"
			}
			text, _ := json.Marshal(properties) // texts and numbers can always be encoded
			features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":%s,"properties":%s}`, i+1, shape, text))
		}
		layers[name] = `{"type":"FeatureCollection","features":[` + strings.Join(features, ",\n") + `]}`
	}
	return layers
}

// clients runs GIS programs that open the layers of a bench.
type clients struct {
	*testing.T
	*bench
	home string
}

// run runs a program of Debian with an empty home directory.
func (c *clients) run(program string, args ...string) []byte {
	c.Helper()
	command := exec.CommandContext(c.Context(), program, args...)
	command.Env = append(os.Environ(), "HOME="+c.home, "QT_QPA_PLATFORM=offscreen")
	var errors strings.Builder
	command.Stderr = &errors
	out, err := command.Output()
	if err != nil {
		c.Fatalf("%s %s: %v: is it installed? test/system/install.sh does that\n%s%s", program, args, err, out, errors.String())
	}
	return out
}

// serve serves one layer for each table, under the table's name. Each table has its own data source.
func (c *clients) serve(source func(table string) (kind, connection string, srid int)) {
	c.Helper()
	m := &model.Model{Environment: "production", Settings: model.DefaultSettings(), Services: []model.Service{{ID: "gis-service"}}}
	for table := range shownLayers() {
		kind, connection, srid := source(table)
		m.DataSources = append(m.DataSources, model.DataSource{ID: table, Type: kind, ConnectionString: connection})
		m.Services[0].Layers = append(m.Services[0].Layers, model.Layer{
			ID: table, Service: "gis-service", DataSource: table, Table: table, GeometryColumn: "geom", SRID: srid,
		})
	}
	c.activate(fmt.Sprint("digest-", time.Now().UnixNano()), m)
}

// plainFeature is a feature without the parts that depend on how it is stored.
type plainFeature struct {
	Geometry, Properties map[string]any
}

// features returns all features of a served layer.
func (c *clients) features(layer string) []plainFeature {
	c.Helper()
	return plain(decode[struct{ Features []plainFeature }](c.T, c.get("/ogc/collections/"+layer+"/items?limit=1000")).Features)
}

func plain(features []plainFeature) []plainFeature {
	for i := range features {
		delete(features[i].Properties, "fid")
		text, _ := features[i].Properties["at"].(string)
		if at, err := time.Parse(time.RFC3339, text); err == nil {
			features[i].Properties["at"] = at // an instant can be written in several ways
		}
		if g := features[i].Geometry; g != nil && len(g["coordinates"].([]any)) == 0 {
			features[i].Geometry = nil // QGIS saves a missing geometry as an empty one in layers of multi-geometries
		}
	}
	return features
}

// codes returns the property code of all features, or only of those with a geometry.
func codes(features []plainFeature, located bool) []string {
	var codes []string
	for _, f := range features {
		if f.Geometry != nil || !located {
			codes = append(codes, fmt.Sprint(f.Properties["code"]))
		}
	}
	return codes
}

// Debian's GIS programs read every value, type and geometry of a layer correctly, whichever data source it comes from,
// and show all of it when they zoom to the layer.
func TestRoundTripWithGISClients(t *testing.T) {
	c := &clients{T: t, bench: newBench(t, nil), home: t.TempDir()}
	server := postgres.ForTest(t)
	defer c.registry.Swap("production", nil) // closes the connections
	if err := server.Run(t.Context(), "postgres", "CREATE EXTENSION postgis"); err != nil {
		t.Fatal(err)
	}
	driver, err := postgis.New(postgis.Config{Logger: c.logger})
	if err != nil {
		t.Fatal(err)
	}
	c.drivers["PostgreSQL"] = driver
	connection := server.URL(postgres.Admin, postgres.AdminPassword, "postgres")
	forGDAL := fmt.Sprintf("PG:host=127.0.0.1 port=%d user=%s password=%s dbname=postgres", server.Port, postgres.Admin, postgres.AdminPassword)
	for name, text := range shownLayers() {
		c.write(name+".geojson", text)
		file := filepath.Join(c.directory, name+".geojson")
		if name == national {
			moved := filepath.Join(c.directory, "moved.gpkg")
			c.run("ogr2ogr", "-nln", name, "-t_srs", "EPSG:25832", moved, file)
			file = moved
		}
		c.run("ogr2ogr", "-nln", name, filepath.Join(c.directory, name+".gpkg"), file)
		c.run("ogr2ogr", "-nln", name, "-lco", "GEOMETRY_NAME=geom", "-lco", "FID=fid", forGDAL, file)
	}
	c.serve(func(table string) (string, string, int) { return "GeoJSON", table + ".geojson", 4326 })
	want := map[string][]plainFeature{}
	for name := range shownLayers() {
		want[name] = c.features(name)
	}
	for _, source := range []struct {
		name  string
		place func(table string) (string, string, int)
	}{
		{"GeoJSON", func(table string) (string, string, int) { return "GeoJSON", table + ".geojson", 4326 }},
		{"GeoPackage", func(table string) (string, string, int) {
			if table == national {
				return "GeoPackage", table + ".gpkg", 25832
			}
			return "GeoPackage", table + ".gpkg", 4326
		}},
		{"PostGIS", func(table string) (string, string, int) {
			system := map[string]int{"lines": 4979, national: 25832}[table] // lines have heights
			return "PostgreSQL", connection, cmp.Or(system, 4326)
		}},
	} {
		for _, client := range []struct {
			name string
			read func(c *clients, folder string, want map[string][]plainFeature)
		}{{"GDAL", (*clients).readWithGDAL}, {"QGIS", (*clients).readWithQGIS}, {"OWSLib", (*clients).readWithOWSLib}} {
			t.Run(source.name+"/"+client.name, func(t *testing.T) {
				here := &clients{T: t, bench: c.bench, home: c.home}
				here.serve(source.place)
				folder := "copies-" + source.name + "-" + client.name
				if err := os.Mkdir(filepath.Join(c.directory, folder), 0o755); err != nil {
					t.Fatal(err)
				}
				client.read(here, folder, want)
			})
		}
	}
}

// rounded allows a difference of about a centimetre for the layer whose positions are converted into another system and
// back.
func rounded(layer string) []gocmp.Option {
	if layer != national {
		return nil
	}
	return []gocmp.Option{cmpopts.EquateApprox(0, 1e-7)}
}

// compareCopies serves the GeoPackages that a client wrote, and compares their features with the original ones.
func (c *clients) compareCopies(folder string, want map[string][]plainFeature) {
	c.Helper()
	c.serve(func(table string) (string, string, int) { return "GeoPackage", folder + "/" + table + ".gpkg", 4326 })
	for name, features := range want {
		if diff := gocmp.Diff(features, c.features(name), rounded(name)...); diff != "" {
			c.Errorf("%s: %s", name, diff)
		}
	}
}

func (c *clients) readWithGDAL(folder string, want map[string][]plainFeature) {
	address := "OAPIF:" + c.server.URL + "/ogc"
	extent := func(source, layer string) (west, south, east, north float64) {
		text := string(c.run("ogrinfo", "-so", source, layer))
		if _, err := fmt.Sscanf(text[max(strings.Index(text, "Extent: "), 0):], "Extent: (%f, %f) - (%f, %f)", &west, &south, &east, &north); err != nil {
			c.Errorf("%v: %s", err, text)
		}
		return west, south, east, north
	}
	for name := range want {
		copied := filepath.Join(c.directory, folder, name+".gpkg")
		c.run("ogr2ogr", "-oo", "PAGE_SIZE=7", copied, address, name)
		const rounding = 1e-5 // the spatial index of a GeoPackage rounds its boxes
		west, south, east, north := extent(address, name)
		if w, s, e, n := extent(copied, name); west > w+rounding || south > s+rounding || east < e-rounding || north < n-rounding {
			c.Errorf("%s: GDAL finds an extent of %v %v %v %v, and features in %v %v %v %v", name, west, south, east, north, w, s, e, n)
		}
	}
	c.compareCopies(folder, want)
}

func (c *clients) readWithQGIS(folder string, want map[string][]plainFeature) {
	args := append([]string{"testdata/qgis_client.py", c.server.URL + "/ogc", filepath.Join(c.directory, folder)}, slices.Sorted(maps.Keys(want))...)
	var shown map[string]struct {
		Zoomed []string
		Types  map[string]string
	}
	c.decode(c.run(python, args...), &shown)
	types := map[string]string{"code": "String", "name": "String", "count": "Integer", "wide": "Integer64", "share": "Real", "open": "Boolean", "day": "Date", "at": "DateTime"}
	for name, features := range want {
		if got := shown[name].Zoomed; !slices.Equal(got, codes(features, true)) {
			c.Errorf("%s: QGIS shows %q of %q", name, got, codes(features, true))
		}
		delete(shown[name].Types, "fid")
		if diff := gocmp.Diff(types, shown[name].Types); diff != "" {
			c.Errorf("%s: %s", name, diff)
		}
	}
	c.compareCopies(folder, want)
}

func (c *clients) readWithOWSLib(_ string, want map[string][]plainFeature) {
	var read map[string]struct {
		Features []plainFeature
		Zoomed   []string
		One      plainFeature
	}
	c.decode(c.run(python, "testdata/owslib_client.py", c.server.URL+"/ogc"), &read)
	for name, features := range want {
		got := read[name]
		if diff := gocmp.Diff(features, plain(got.Features), rounded(name)...); diff != "" {
			c.Errorf("%s: %s", name, diff)
		}
		if diff := gocmp.Diff(features[len(features)-1:], plain([]plainFeature{got.One}), rounded(name)...); diff != "" {
			c.Errorf("%s: one feature: %s", name, diff)
		}
		// Features without a geometry are in every box.
		if !slices.Equal(got.Zoomed, codes(features, false)) {
			c.Errorf("%s: the extent has %q of %q", name, got.Zoomed, codes(features, false))
		}
	}
}

func (c *clients) decode(out []byte, into any) {
	c.Helper()
	if err := json.Unmarshal(out, into); err != nil {
		c.Fatalf("%v: %s", err, out)
	}
}
