//go:build system

package system

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// typeIn returns a function that runs a command in a folder, expects a part of its output, and returns all of it.
func typeIn(t *testing.T, dir string, env ...string) func(command, want string) string {
	shell := pages.Shell{Dir: dir, Env: append(env, "PATH="+harness.Programs(t)+":"+os.Getenv("PATH"))}
	return func(command, want string) string {
		t.Helper()
		out, err := shell.Run(t, command)
		if err != nil || !strings.Contains(out, want) {
			t.Fatalf("%s: %v; want %q in\n%s", command, err, want, out)
		}
		return out
	}
}

// The commands of the manual publish a repository, and each format then has all that a layer can do.
func TestDocumentedPublishing(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true})
	run := typeIn(t, c.Repo.Dir, "HONUA_ADDRESS="+c.Addresses()[0], "OGC=http://"+c.Nodes[0].HTTP+"/ogc/collections")
	export := func(name string) {
		c.Repo.Write("data/stations.csv", "code,name,lon,lat\nk/1,"+name+",8.5,47.5\nk/2,Pier,9,48\n")
		run(`rm -rf trails parks.gpkg && mkdir -p trails/north && for f in w.shp.zip parks.gpkg trails/north/a.geojson; do
ogr2ogr -oo X_POSSIBLE_NAMES=lon -oo Y_POSSIBLE_NAMES=lat -s_srs EPSG:4326 -t_srs EPSG:32632 $f data/stations.csv; done && mv w.shp.zip wards.zip`, "")
	}
	c.Repo.Git("rm", "-rq", ".")
	export("Harbour")
	for _, block := range pages.Marked(t, "publish") {
		for _, command := range block.Commands() {
			if strings.Contains(command, "--column operator") { // the manual's next export has a new column
				run(`sed -i '1s/$/,operator/; 2,$s/$/,City/' data/stations.csv`, "")
			}
			if !strings.Contains(command, "honua dev --repo .") { // the cluster of this test follows the repository
				block.CheckOutput(t, command, run(command, ""))
			}
		}
	}
	export("Harbour") // without the new column, like the exports below
	run("honua layer add --update stations", "")
	run("honua layer add parks.gpkg", "2 features")
	c.Repo.Open(development)
	first := c.Repo.Commit("Publish")
	c.Nodes[0].Start()
	serves := func(commit, name string) {
		t.Helper()
		c.AwaitServed("development", commit)
		c.AwaitSettled("development")
		for _, id := range []string{"stations", "wards", "parks", "trails"} {
			get := `curl -fsS "$OGC/` + id
			run(get+`/items?bbox=8.49,47.49,8.51,47.51&filter=name='`+name+`'"`, `"numberMatched":1`)
			run(get+`/items?f=html"`, "/items/k%2F1")
			for _, path := range []string{"/items/k%2F1", "/tiles/WebMercatorQuad/0/0/0", "/items?f=csv", "/items?f=gpkg"} {
				run(get+path+`" | grep -ao `+name, name)
			}
		}
	}
	serves(first, "Harbour")
	export("Airport")
	run("honua plan . -e development | grep -c '1 changed'", "4")
	serves(c.Repo.Commit("Rename"), "Airport")
	run("honua deployment rollback -e development --reason test", "")
	serves(first, "Harbour")
}

func TestDocumentedTableBecomesALayer(t *testing.T) {
	t.Parallel()
	server := postgres.ForTest(t)
	dir := t.TempDir()
	sql := func(text string) { must(t, server.Run(t.Context(), "postgres", text)) }
	sql(`CREATE EXTENSION postgis;
CREATE TABLE roads (code text NOT NULL UNIQUE, geom geometry(LineString, 25832), lanes integer, note text, secret text);
INSERT INTO roads VALUES ('A1', 'SRID=25832;LINESTRING(500000 5600000, 500100 5600100)', 2, '', '');
CREATE VIEW ends AS SELECT code, ST_StartPoint(geom) AS a, ST_EndPoint(geom) AS b FROM roads;
CREATE TABLE owners (name text);
CREATE TABLE people (id int, geom text, name text, national_id text)`)
	sql(strings.Replace(pages.One(t, "sql role").Text, "change-me", readerPassword, 1))
	sql(pages.One(t, "sql columns").Text)
	sql(`DO $$ BEGIN ASSERT has_column_privilege('honua', 'people', 'name', 'SELECT');
ASSERT NOT has_column_privilege('honua', 'people', 'national_id', 'SELECT'); END $$; DROP TABLE people`)
	sql("REVOKE SELECT ON roads FROM honua; GRANT SELECT (code, geom, lanes, note) ON roads TO honua")
	run := typeIn(t, dir, "DB="+server.Net("honua", readerPassword, "postgres"),
		"CHECKS="+pages.One(t, "yaml table-checks").Text)
	run("git init -q && git config user.name test && git config user.email test@example.org && honua init .", "")
	sources := regexp.MustCompile(`Host=[^"]*`).ReplaceAllLiteralString(pages.One(t, "json datasources").Text, "${DB}")
	must(t, os.WriteFile(filepath.Join(dir, "environments/production/datasources.json"), []byte(sources), 0o600))
	const layers = "environments/production/layers/"
	blocks := pages.Marked(t, "table")
	onboard := blocks[0].Commands()[0]
	validate := blocks[1].Commands()[0]
	blocks[0].CheckOutput(t, onboard, run(onboard, ""))
	run(onboard, "Skipped public.roads: it has the layer roads already")
	run("cat "+layers+"roads.yaml", "idColumn: code")
	run(`git add . && echo "$CHECKS" >> `+layers+"roads.yaml", "")
	blocks[1].CheckOutput(t, validate, run("exec 2>&1; ! "+validate, ""))
	run("git checkout -q .", "")

	const add = "honua layer add -e production --datasource gis 2>&1 --table "
	run("! "+add+"road", `did you mean "public.roads"`)
	run("! "+add+"'rail.*'", "no table or view matches")
	run("! "+add+"ends", "--geometry-column")
	run("! "+add+"ends --geometry-column b", "--id-column")
	run(add+"ends --geometry-column b --id-column code && cat "+layers+"ends.yaml", "srid: 25832")
	sql("ALTER TABLE roads DROP note, ALTER lanes TYPE real; GRANT SELECT ON roads TO honua")
	run("honua layer add --update roads", "lanes changes from integer to number, note is removed\n")
	run("! grep -r -e secret -e "+readerPassword+" environments && honua validate . -e production --data .", "2 layers")

	sql(`CREATE TABLE hives (email text PRIMARY KEY, name text, geom geometry(Point, 4326));
CREATE TABLE "Old.Wells" (LIKE hives INCLUDING ALL);
CREATE TABLE trees (LIKE hives INCLUDING ALL) PARTITION BY LIST (email);
CREATE TABLE trees_rest PARTITION OF trees DEFAULT;
CREATE SCHEMA archive; CREATE TABLE archive.trees (LIKE hives INCLUDING ALL); CREATE TABLE archive.closed (LIKE hives)`)
	run("! "+add+"hives --id bees --column name", `readers would get the values of "email" as feature ids`)
	run(add+"hives --id bees --column name --column email", "Added bees")
	run("echo '        enabled: false' >> "+layers+"bees.yaml", "")
	run(add+"trees --table 'Old*' --table public.trees | grep -c ^Added", "2")
	for _, skipped := range []string{
		"public.hives: it has the layer bees", "public.trees_rest: it is a partition", "archive.trees: ", "the user may not read",
	} {
		run(add+"'*.*'", skipped)
	}
	run("honua validate . -e production --data .", "4 layers")

	sql(`CREATE TABLE plots AS SELECT id, ST_Point(id % 2, id % 2, 4326)::geometry(Point, 4326) AS geom
FROM generate_series(1, 100000) id; ALTER TABLE plots ADD PRIMARY KEY (id)`)
	run(add+"plots", `consider "minZoom: 9"`)
	run("echo '        minZoom: 9' >> "+layers+"plots.yaml && honua validate . -e production", "5 layers")
}
