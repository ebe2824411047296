//go:build system && slow

package system

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// adviceCase is a file that is refused, and how a user reads the message.
type adviceCase struct {
	id string
	// setup is a shell script that writes the file. It may use town.geojson, and may add the layer from an earlier export.
	setup string
	add   string // the arguments of honua layer add; empty if setup added the layer
	// follow is the beginning of the suggested command that the user runs, or the flag that the message names, with its value.
	// Commands of a sequence are separated by " && ". After " + " come arguments that the message describes in words.
	follow string
	then   string // the file that is published after the command; empty for the same
}

// storeInRAR moves a.csv into a.rar, uncompressed and in the format of RAR 4. Debian has no program that writes RAR.
const storeInRAR = `python3 -c 'import struct, zlib
def block(b): return struct.pack("<H", zlib.crc32(b) & 0xffff) + b
data = open("a.csv", "rb").read()
archive = block(struct.pack("<BHH6x", 0x73, 0, 13))
member = block(struct.pack("<BHHIIBIIBBHI", 0x74, 0x8000, 37, len(data), len(data), 3, zlib.crc32(data), 0x210000, 20, 0x30, 5, 0o100644) + b"a.csv")
open("a.rar", "wb").write(b"Rar!\x1a\x07\x00" + archive + member + data)'; rm a.csv`

func adviceCases() []adviceCase {
	const (
		table = `printf 'name,lat,lon\nBeijing,39.9,116.4\n' > a.csv; `
		xian  = "ogr2ogr -a_srs EPSG:4610 "
		next  = "honua layer add --update"
		// lfs leaves a clone in which the file is a pointer of Git LFS.
		lfs = `git init -q origin; cp town.geojson origin/a.geojson
			(cd origin; git lfs install --local; git lfs track '*.geojson'; git add -A; git -c user.name=a -c user.email=a@example.org commit -qm Add)
			git init -q; git lfs install --local; git remote add origin "file://$PWD/origin"; GIT_LFS_SKIP_SMUDGE=1 git pull -q origin HEAD`
		shapefile = "ogr2ogr b.shp town.geojson; "
		xls       = `/usr/bin/python3 -c 'import xlwt; b = xlwt.Workbook(); s = b.add_sheet("a")
for i, v in enumerate(["name", "lat", "lon", "Beijing", 39.9, 116.4]): s.write(i // 3, i % 3, v)
b.save("a.xls")'`
		topology = `echo '{"type":"Topology","arcs":[],"objects":{"a":{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[116.4,39.9]}]}}}' > a.json`
		esri     = `echo '{"geometryType":"esriGeometryPoint","spatialReference":{"wkid":4326},"fields":[{"name":"name","type":"esriFieldTypeString"}],
			"features":[{"attributes":{"name":"Beijing"},"geometry":{"x":116.4,"y":39.9}}]}' > a.json`
	)
	return []adviceCase{
		{"datum-shp", xian + "a.shp town.geojson", "a.shp", "ogr2ogr", "a-converted.gpkg"},
		{"datum-zip", xian + "b.shp town.geojson; mkdir sub; mv b.* sub; python3 -m zipfile -c a.zip sub", "a.zip", "ogr2ogr", "a-converted.gpkg"},
		{"datum-csv", table, "a.csv --srid 4610", "ogr2ogr", "a-converted.gpkg"},
		{"datum-gap", "ogr2ogr -a_srs EPSG:4214 \"it's.gpkg\" town.geojson", `"it's.gpkg"`, "ogr2ogr", `"it's-converted.gpkg"`},
		{"method", "ogr2ogr -t_srs ESRI:54030 a.shp town.geojson", "a.shp", "ogr2ogr", "a-converted.gpkg"},
		{"wrong-crs", "ogr2ogr -a_srs EPSG:25832 a.gpkg town.geojson", "a.gpkg --srid 4326", "ogr2ogr", "a-converted.gpkg"},
		{"undefined", `ogr2ogr -a_srs 'LOCAL_CS["Undefined Cartesian SRS with unknown unit"]' a.gpkg town.geojson`, "a.gpkg", "--srid 4326", ""},
		{"no-prj", "ogr2ogr -t_srs EPSG:32650 a.shp town.geojson; rm a.prj", "a.shp", "--srid 32650", ""},
		{"code-page", "sed s/Beijing/Şile/ town.geojson > b.geojson; ogr2ogr -lco ENCODING=CP857 a.shp b.geojson", "a.shp", "ogr2ogr", "a-converted.gpkg"},
		{"encoding", `printf 'name,lat,lon\n\261\261\276\251,39.9,116.4\n' > a.csv`, "a.csv", "--encoding gbk", ""},
		{"columns", `printf 'name,a,b\nBeijing,39.9,116.4\n' > a.csv`, "a.csv", "--x b --y a", ""},
		{"tables", "ogr2ogr a.gpkg town.geojson; ogr2ogr -update -nln other a.gpkg town.geojson", "a.gpkg", "--table other", ""},
		{"view", `ogr2ogr -nln t a.gpkg town.geojson; sqlite3 a.gpkg "CREATE VIEW v AS SELECT * FROM t;
			INSERT INTO gpkg_contents (table_name, data_type, srs_id) VALUES ('v', 'features', 4326);
			INSERT INTO gpkg_geometry_columns VALUES ('v', 'geom', 'POINT', 4326, 0, 0);
			DELETE FROM gpkg_geometry_columns WHERE table_name = 't'"`, "a.gpkg", "ogr2ogr", "a-converted.gpkg"},
		{"wal", `ogr2ogr -nln t -lco SPATIAL_INDEX=NO a.gpkg town.geojson; sqlite3 a.gpkg 'INSERT INTO t (name) VALUES (1)' 'PRAGMA journal_mode = WAL' \
			'.dbconfig no_ckpt_on_close on' 'DELETE FROM t WHERE geom IS NULL'`, "a.gpkg", "sqlite3", ""},
		{"solids", `echo '{"type":"Polygon","coordinates":[[[116.4,39.9,1],[116.4001,39.9,1],[116.4,39.9001,2],[116.4,39.9,1]]]}' > b.geojson
			ogr2ogr -lco SHPT=MULTIPATCH -a_srs EPSG:4326 a.shp b.geojson`, "a.shp", "ogr2ogr", "a-converted.gpkg"},
		{"records", `echo '[{"name": "Beijing", "lat": 39.9, "lon": 116.4, "tags": ["a"]}]' > a.json`, "a.json --type GeoJSON", "jq", "a.csv"},
		{"features", "jq .features town.geojson > a.json", "a.json --type GeoJSON", "jq", "a-converted.geojson"},
		{"latin-1", `sed 's/Beijing/P\xe9kin/' town.geojson > a.geojson`, "a.geojson", "iconv", "a-converted.geojson"},
		{"gzip", "gzip < town.geojson > a.geojson.gz", "a.geojson.gz", "gunzip", "a.geojson"},
		{"kml", "ogr2ogr a.kml town.geojson", "a.kml", "ogr2ogr", "a.gpkg"},
		{"flatgeobuf", "ogr2ogr a.fgb town.geojson", "a.fgb", "ogr2ogr", "a.gpkg"},
		{"sqlite", "ogr2ogr a.sqlite town.geojson", "a.sqlite", "ogr2ogr", "a.gpkg"},
		{"zip", table + "python3 -m zipfile -c a.zip a.csv; rm a.csv", "a.zip", "unzip", "a.csv"},
		{"kmz", "ogr2ogr -f LIBKML a.kmz town.geojson", "a.kmz", "ogr2ogr", "a.gpkg"},
		{"gpx", "ogr2ogr a.gpx town.geojson", "a.gpx", "ogr2ogr", "a.gpkg --table waypoints"},
		{"gml", "ogr2ogr a.gml town.geojson", "a.gml", "ogr2ogr", "a.gpkg"},
		{"topojson", topology, "a.json", "ogr2ogr", "a.gpkg"},
		{"esri", esri, "a.json", "ogr2ogr", "a.gpkg"},
		{"tab", "ogr2ogr a.tab town.geojson", "a.tab", "ogr2ogr", "a.gpkg"},
		{"mif", "ogr2ogr a.mif town.geojson", "a.mif", "ogr2ogr", "a.gpkg"},
		{"dxf", "ogr2ogr a.dxf town.geojson", "a.dxf", "ogr2ogr", "a.gpkg --srid 4326"},
		{"osm", "echo 'n1 v1 Tname=Beijing x116.4 y39.9' | osmium cat -F opl -o a.osm.pbf", "a.osm.pbf", "ogr2ogr", "a.osm.gpkg --table points"},
		{"ods", table + "ogr2ogr a.ods a.csv; rm a.csv", "a.ods", "ogr2ogr", "a.csv"},
		{"xls", xls, "a.xls", "ogr2ogr", "a.csv"},
		{"7z", table + "7z a -sdel a.7z a.csv", "a.7z", "7z x", "a.csv"},
		{"rar", table + storeInRAR, "a.rar", "7z x", "a.csv"},
		{"unpack", shapefile + "7z a -sdel -mm=LZMA a.zip b.*", "a.zip", "7z x", "b.shp"},
		{"repack", shapefile + "zip -m -Z bzip2 a.zip b.*", "a.zip", "7z x && zip + -m c.zip b.*", "c.zip"},
		{"shx", shapefile + `printf '\0\0\0\2' | dd of=b.shp bs=1 seek=104 conv=notrunc`, "b.shp", "ogr2ogr", "b-converted.gpkg"},
		{"lfs", lfs, "a.geojson", "git lfs pull && git lfs untrack + '*.geojson' && git add --renormalize", ""},
		{"wkt", `printf 'name,from,to\nBeijing,POINT (1 2),POINT (116.4 39.9)\n' > a.csv`, "a.csv", "--wkt to", ""},
		{"metres", `printf 'name,x,y\nBeijing,448709,4416831\n' > a.csv`, "a.csv", "--srid 32650", ""},
		{"members", shapefile + "ogr2ogr c.shp town.geojson; zip -m a.zip b.* c.*", "a.zip", "--table c", ""},
		{"new-csvt", `printf 'zip,lat,lon\n10115,39.9,116.4\n' > a.csv; $ADD a.csv; echo String,Real,Real > a.csvt`, "", next, ""},
		{"new-columns", `printf 'name,a,b\nBeijing,39.9,116.4\n' > a.csv; $ADD a.csv --x b --y a; sed -i s/a,b/lat,lon/ a.csv`, "", next, ""},
		{"new-unit", `printf 'name,x,y\nBeijing,448709,4416831\n' > a.csv; $ADD a.csv --srid 32650; sed -i s/448709,4416831/116.4,39.9/ a.csv`, "", next, ""},
		{"new-type", `printf 'zip,lat,lon\n10115,39.9,116.4\n' > a.csv; $ADD a.csv; sed -i s/10115/01067/ a.csv`, "", next, ""},
		{"new-delimiter", table + `$ADD a.csv; sed -i 's/,/;/g; s/\./,/g' a.csv`, "", next, ""},
		{"new-crs", "ogr2ogr a.shp town.geojson; $ADD a.shp; ogr2ogr -overwrite -t_srs EPSG:32650 a.shp town.geojson", "", next, ""},
	}
}

// Each case runs the command that the error suggests, exactly as it is printed. In the end, a node serves every layer in
// the right place.
func TestAdviceLeadsToAServedLayer(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true})
	c.Repo.Git("rm", "-rq", ".")
	typeIn(t, c.Repo.Dir)("honua init .", "")
	t.Run("follow", func(t *testing.T) {
		for _, one := range adviceCases() {
			t.Run(one.id, func(t *testing.T) {
				t.Parallel()
				followAdvice(t, one, c.Repo.Dir)
			})
		}
	})
	if t.Failed() {
		return
	}
	commit := c.Repo.Commit("Publish")
	c.Nodes[0].Start()
	harness.Eventually(t, 5*harness.DeployWithin, func() error { // each layer has an import of its own
		r, err := c.Nodes[0].Get(t.Context(), "/ogc/collections/"+adviceCases()[0].id)
		if err == nil && r.Code != http.StatusOK {
			return fmt.Errorf("status %d: %s", r.Code, r.Body)
		}
		return err
	})
	c.AwaitServed("development", commit)
	for _, one := range adviceCases() {
		expectTown(t, c, one.id)
	}
}

// followAdvice writes the file into a folder of its own, because the suggested commands begin at the root of the
// configuration, and then moves the layer into the repository.
func followAdvice(t *testing.T, one adviceCase, repository string) {
	t.Helper()
	dir := t.TempDir()
	add := "honua layer add --id " + one.id
	must(t, os.MkdirAll(filepath.Join(dir, "environments/development"), 0o700))
	must(t, os.WriteFile(filepath.Join(dir, "environments/development/metadata.json"), []byte(`{"services": []}`), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, "town.geojson"), []byte(town), 0o600))
	shell := pages.Shell{Dir: dir, Env: []string{"ADD=" + add, "PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH")}}
	run := typeIn(t, dir, shell.Env...)
	run(one.setup, "")
	first := add + " " + one.add
	if one.add == "" {
		first = "honua validate . -e development"
	}
	refusal, err := shell.Run(t, first+" 2>&1")
	suggested := suggestedCommands(refusal, one.follow)
	flag, _, _ := strings.Cut(one.follow, " ")
	switch {
	case err == nil:
		t.Fatalf("%s is not refused: %s", one.id, refusal)
	case strings.HasPrefix(flag, "--") && strings.Contains(refusal, flag):
		run(first+" "+one.follow, "Added")
	case suggested == "":
		t.Fatalf("%s: no advice with %s in: %s", one.id, one.follow, refusal)
	case one.add == "":
		run(strings.Replace(suggested, "LAYER", one.id, 1), "Updated")
	default:
		run(suggested, "")
		run(add+" "+cmp.Or(one.then, one.add), "Added")
	}
	run(fmt.Sprintf(`id=%s repository=%q
mkdir -p "$repository/$id" "$repository/environments/common/layers"
sed -E "s|(path: \"?)/|\1/$id/|" environments/common/layers/$id.yaml > "$repository/environments/common/layers/$id.yaml"
cp environments/development/metadata.json "$repository/environments/development/"
if [ -d .git ]; then git checkout-index -af; rm -rf .git origin; fi # publish what the user would commit
rm -r environments && cp -r . "$repository/$id"`, one.id, repository), "")
}
