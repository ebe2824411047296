//go:build system

package datafiles

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/encoding/wkt"
)

// region is a row of adjacent square zones, from west to east.
type region struct {
	name   string
	epsg   int
	corner orb.Point // the south-western one
	side   float64
	zones  int
}

func regions() []region {
	return []region{
		{"britain", 27700, orb.Point{400_000, 300_000}, 5000, 12},
		{"germany", 25832, orb.Point{500_000, 5_600_000}, 5000, 12},
		{"zealand", 2193, orb.Point{1_750_000, 5_430_000}, 5000, 12},
		{"fiji", 3460, orb.Point{2_071_000, 4_000_000}, 10_000, 12},    // one zone crosses 180°
		{"boundary", 3460, orb.Point{2_100_000, 4_000_000}, 70_000, 1}, // so does the only one
		{"pacific", 3832, orb.Point{3_205_000, -1_900_000}, 20_000, 12},
		{"degrees", 4326, orb.Point{178.5, -17}, 0.25, 12}, // on both sides of 180°, which no zone crosses
	}
}

// zone is one feature.
type zone struct {
	code, starts, remarks string
	box                   orb.Bound
}

func (r region) features() (zones []zone) {
	for i := range r.zones {
		corner := orb.Point{r.corner[0] + float64(i)*r.side, r.corner[1]}
		if r.epsg == 4326 && corner[0] >= 180 {
			corner[0] -= 360
		}
		zones = append(zones, zone{
			code: fmt.Sprintf("Z-%c", 'A'+i), starts: fmt.Sprintf("2030-06-%02dT19:00:00", i+1), remarks: "open",
			box: orb.Bound{Min: corner, Max: orb.Point{corner[0] + r.side, corner[1] + r.side}},
		})
	}
	return zones
}

// damages returns the mistakes that are planted in a region's file of one format. The formats take turns, so that each
// region and each format gets every mistake.
func damages(r region, extension string) map[string]func([]zone) []zone {
	all := allDamages(r)
	for i, kind := range slices.Sorted(maps.Keys(all)) {
		turn := slices.Index(regions(), r) + i
		if extensions()[turn%len(extensions())] != extension {
			delete(all, kind)
		}
	}
	return all
}

func allDamages(r region) map[string]func([]zone) []zone {
	remark := func(text string) func([]zone) []zone {
		return func(zones []zone) []zone {
			zones[0].remarks = text
			return zones
		}
	}
	move := func(zones []zone, by float64) []zone {
		for i := range zones {
			zones[i].box.Min[0] += by
			zones[i].box.Max[0] += by
		}
		return zones
	}
	return map[string]func([]zone) []zone{
		"far zone": func(zones []zone) []zone {
			move(zones[:1], -30*r.side)
			return zones
		},
		"all moved":  func(zones []zone) []zone { return move(zones, 3*r.side) },
		"half lost":  func(zones []zone) []zone { return zones[:(len(zones)+1)/2] },
		"phone":      remark("07700900007"),
		"two phones": remark("07700900007/07700900008"),
		"harmless":   remark("closed"),
	}
}

// extensions are those of all formats.
func extensions() []string { return []string{"geojson", "json", "csv", "shp", "gpkg"} }

// sridFlag returns the flag for the formats that have no EPSG code.
func (r region) sridFlag(extension string) []string {
	if extension != "geojson" && extension != "gpkg" {
		return []string{"--srid", fmt.Sprint(r.epsg)}
	}
	return nil
}

// write stores zones in the format of the path's extension.
func (r region) write(t *testing.T, path string, zones []zone) {
	t.Helper()
	var features, records []any
	rows := []string{"code,starts,remarks,wkt"}
	for _, z := range zones {
		shape := z.box.ToPolygon()
		text := wkt.MarshalString(shape)
		features = append(features, map[string]any{
			"type":       "Feature",
			"properties": map[string]string{"code": z.code, "starts": z.starts, "remarks": z.remarks},
			"geometry":   map[string]any{"type": "Polygon", "coordinates": shape},
		})
		records = append(records, map[string]string{"code": z.code, "starts": z.starts, "remarks": z.remarks, "wkt": text})
		rows = append(rows, fmt.Sprintf("%s,%s,%s,%q", z.code, z.starts, z.remarks, text))
	}
	crs := map[string]any{"type": "name", "properties": map[string]string{"name": fmt.Sprint("EPSG:", r.epsg)}}
	collection, _ := json.Marshal(map[string]any{"type": "FeatureCollection", "crs": crs, "features": features})
	switch filepath.Ext(path) {
	case ".geojson":
		writeFile(t, path, collection)
	case ".json":
		list, _ := json.Marshal(records)
		writeFile(t, path, list)
	case ".csv":
		writeFile(t, path, []byte(strings.Join(rows, "\n")+"\n"))
	default:
		source := filepath.Join(t.TempDir(), "zones.geojson")
		writeFile(t, source, collection)
		gdal(t, "ogr2ogr", "-nln", "zones", path, source)
	}
}

func writeFile(t *testing.T, path string, content []byte) {
	t.Helper()
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
}

func gdal(t *testing.T, program string, args ...string) string {
	t.Helper()
	var complaints strings.Builder
	command := exec.CommandContext(t.Context(), program, args...)
	command.Stderr = &complaints
	out, err := command.Output()
	if err != nil {
		t.Fatalf("%s %q: %v: %s", program, args, err, &complaints)
	}
	return string(out)
}

// invalidPolygons returns the labels of the GeoJSON geometries that GEOS finds invalid.
func invalidPolygons(t *testing.T, geometries map[string]json.RawMessage) []string {
	t.Helper()
	var features []any
	for label, geometry := range geometries {
		features = append(features, map[string]any{"type": "Feature", "properties": map[string]string{"label": label}, "geometry": geometry})
	}
	collection, _ := json.Marshal(map[string]any{"type": "FeatureCollection", "name": "served", "features": features})
	path := filepath.Join(t.TempDir(), "served.geojson")
	writeFile(t, path, collection)
	const query = "SELECT label, ST_IsValid(geometry) = 1 AS valid FROM served"
	out := gdal(t, "ogr2ogr", "-f", "CSV", "-lco", "STRING_QUOTING=IF_NEEDED", "/vsistdout/", path, "-dialect", "SQLite", "-sql", query)
	verdicts := strings.Split(strings.TrimSpace(out), "\n")[1:]
	if len(verdicts) != len(geometries) || len(verdicts) == 0 {
		t.Fatalf("GEOS judged %d of %d geometries", len(verdicts), len(geometries))
	}
	var invalid []string
	for _, verdict := range verdicts {
		if !strings.HasSuffix(verdict, ",1") {
			invalid = append(invalid, verdict)
		}
	}
	return invalid
}
