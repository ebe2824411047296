package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	towns "github.com/honua-io/honua-gitops/test/lib/tiles"
)

// fileRepeats multiplies the rounds for files, whose tiles are so quick that one garbage collection changes a ratio.
const fileRepeats = 5

// lowZoomTable is a table of polygons with six further columns, and a tile that has them all.
type lowZoomTable struct {
	name              string
	rows, srid        int
	shape             string // of the row i, in EPSG:25832
	zoom, row, column int
}

func lowZoomTables() []lowZoomTable {
	const (
		parcel   = "ST_Buffer(ST_Point(480000 + i % 550 * 60, 5480000 + i / 550 * 60), 25, 4)"
		square   = "ST_Expand(ST_Point(480000 + i % 550 * 60, 5480000 + i / 550 * 60), 30)"
		district = `(SELECT ST_MakePolygon(ST_MakeLine(
			ST_Point(250000 + i % 20 * 20000 + r * cos(a), 5500000 + i / 20 * 20000 + r * sin(a)) ORDER BY k))
			FROM generate_series(0, 7500) k, radians(k % 7500 * 0.048) a, abs(9000 + 700 * sin(7 * a + i) + 150 * sin(61 * a)) r)`
	)
	return []lowZoomTable{
		{"parcels", 300_000, 25832, parcel, 8, 87, 134},
		{"squares", 300_000, 4326, square, 8, 87, 134},
		{"districts", 400, 25832, district, 5, 10, 16},
	}
}

// lowZoomRun has one node of the last release and one of this build, with the same layers.
type lowZoomRun struct {
	*bench

	server *postgres.Server
	admin  *pgx.Conn
	nodes  [2]*harness.Node
}

// tileCost is what one uncached tile takes. Times are in milliseconds.
type tileCost struct{ time, nodeCPU, databaseCPU, bytes float64 }

// lowZoom measures tiles that cover a whole layer.
func lowZoom(ctx context.Context, b *bench) (err error) {
	folder, err := prepareRelease(released.Newest)
	if err != nil {
		return err
	}
	server, end, err := startDatabase(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	r := &lowZoomRun{bench: b, server: server}
	r.admin, err = pgx.Connect(ctx, server.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.admin.Close(ctx)) }()
	if err := r.createTables(ctx); err != nil {
		return err
	}
	repo, err := newRepositoryOf(b.t, "development", r.configuration)
	if err != nil {
		return err
	}
	for i, program := range []string{filepath.Join(folder, "honua"), b.program} {
		data := b.t.TempDir()
		if err := writeLowZoomFiles(ctx, data); err != nil {
			return err
		}
		cluster, err := b.withProgram(program).startCluster(ctx, clusterSpec{
			repository: repo.fileURL(), nodes: 1, environments: []string{"development"}, pollSeconds: neverSeconds,
			registry: section{"DataDirectory": data},
		})
		if err != nil {
			return err
		}
		defer cluster.stop() //nolint:revive // both run until the end
		r.nodes[i] = cluster.Nodes[0]
	}
	clock.Sleep(ctx, settled)
	for _, zoom := range []int{10, 14} { // merged, and each on its own
		row, column := towns.CentreTile(zoom)
		err = errors.Join(err, r.measureFile(ctx, "town", zoom, row, column))
	}
	err = errors.Join(err, r.measureFile(ctx, "countries", 0, 0, 0))
	err = errors.Join(err, r.measureFile(ctx, "countries", 2, 1, 2))
	// By now the nodes have read their files, which would count as traffic.
	for _, table := range lowZoomTables() {
		err = errors.Join(err, r.measureTable(ctx, table))
	}
	return err
}

func (r *lowZoomRun) createTables(ctx context.Context) error {
	const create = `CREATE EXTENSION IF NOT EXISTS postgis;
		CREATE TABLE %[1]s AS SELECT i AS id, 'Number ' || i AS name, 'use ' || i %% 7 AS use, i * 7 AS value,
			i / 3.0::float8 AS area, 'Ward ' || i / 1000 AS ward, 1900 + i %% 120 AS built,
			ST_Transform(ST_SetSRID(%[2]s, 25832), %[3]d)::geometry(Polygon, %[3]d) AS geom
		FROM generate_series(0, %[4]d - 1) i;
		ALTER TABLE %[1]s ADD PRIMARY KEY (id); CREATE INDEX ON %[1]s USING gist (geom)`
	for _, t := range lowZoomTables() {
		if _, err := r.admin.Exec(ctx, fmt.Sprintf(create, t.name, t.shape, t.srid, t.rows)); err != nil {
			return err
		}
	}
	_, err := r.admin.Exec(ctx, "VACUUM ANALYZE")
	return err
}

func writeLowZoomFiles(ctx context.Context, dir string) error {
	export := exec.CommandContext(ctx, "ogr2ogr", filepath.Join(dir, "countries.geojson"), towns.WorldMap,
		"-lco", "COORDINATE_PRECISION=7", "-sql", "SELECT geom, name AS name FROM countries")
	if output, err := export.CombinedOutput(); err != nil {
		return fmt.Errorf("export the world map of QGIS: %w\n%s", err, output)
	}
	return os.WriteFile(filepath.Join(dir, "town.geojson"), []byte(towns.Parcels(300_000).GeoJSON()), 0o600)
}

func (r *lowZoomRun) configuration() ([]scaffold.File, error) {
	files := townRun{server: r.server}
	const layer = `{"id":%q,"title":"Map","table":%[1]q,"datasource":%q,"geometryColumn":"geom","geometryType":"Polygon","srid":%d}`
	for _, t := range lowZoomTables() {
		files.layers = append(files.layers, fmt.Sprintf(layer, t.name, "database", t.srid))
	}
	for _, name := range []string{"town", "countries"} {
		files.sources = append(files.sources, fmt.Sprintf(`{"id":%q,"type":"GeoJSON","connectionString":"%[1]s.geojson"}`, name))
		for round := range fileRepeats * r.rounds { // so that no round finds a cached tile
			files.layers = append(files.layers, fmt.Sprintf(layer, fmt.Sprint(name, round), name, 4326))
		}
	}
	return files.configuration()
}

// costOf measures an action of a node, or of the database alone.
func (r *lowZoomRun) costOf(n *harness.Node, action func() error) (tileCost, error) {
	processes := map[string]int{"node": n.PID(), "database": r.server.PID()}
	readBefore, err := bytesRead(n.PID())
	if err != nil {
		return tileCost{}, err
	}
	before := spent(processes)
	begun := time.Now()
	if err := action(); err != nil {
		return tileCost{}, err
	}
	took := time.Since(begun)
	after := spent(processes)
	read, err := bytesRead(n.PID())
	return tileCost{
		time: milliseconds(took), bytes: read - readBefore,
		nodeCPU: milliseconds(after["node"] - before["node"]), databaseCPU: milliseconds(after["database"] - before["database"]),
	}, err
}

// fetch requests a tile from the last release, and then from this build.
func (r *lowZoomRun) fetch(ctx context.Context, layer string, zoom, row, column int, query string) (old, now tileCost, err error) {
	var costs [2]tileCost
	for i, n := range r.nodes {
		url := fmt.Sprintf("http://%s%s/%s/tiles/WebMercatorQuad/%d/%d/%d%s", n.HTTP, collectionsPath, layer, zoom, row, column, query)
		costs[i], err = r.costOf(n, func() error {
			_, err := transferred(ctx, url)
			return err
		})
		if err != nil {
			break
		}
	}
	return costs[0], costs[1], err
}

func (r *lowZoomRun) measureTable(ctx context.Context, t lowZoomTable) error {
	reference := strings.NewReplacer("value,", "value, area, ward, built,", "4326", strconv.Itoa(t.srid)).Replace(asMVT)
	var megabytes, traffic, cpu, totalCPU, times []float64
	for round := range r.rounds {
		old, now, err := r.fetch(ctx, t.name, t.zoom, t.row, t.column, fmt.Sprintf("?filter=built%%3E%d", round))
		if err != nil {
			return err
		}
		theirs, err := r.costOf(r.nodes[1], func() error {
			_, err := r.admin.Exec(ctx, fmt.Sprintf(reference, t.name, t.zoom, t.row, t.column))
			return err
		})
		if err != nil {
			return err
		}
		megabytes = append(megabytes, now.bytes/1e6)
		traffic = append(traffic, now.bytes/old.bytes)
		totalCPU = append(totalCPU, (now.nodeCPU+now.databaseCPU)/(old.nodeCPU+old.databaseCPU))
		cpu = append(cpu, now.databaseCPU/theirs.databaseCPU)
		times = append(times, now.time/old.time)
	}
	name := "lowzoom/table/" + t.name
	r.add(name+"/traffic", "MB", goal{}, megabytes...)
	r.add(name+"/traffic-to-"+lastRelease, "ratio", atMost(noWorse), traffic...)
	r.add(name+"/database-cpu-to-asmvt", "ratio", atMost(0.5), cpu...)
	r.add(name+"/total-cpu-to-"+lastRelease, "ratio", goal{}, totalCPU...)
	r.add(name+"/time-to-"+lastRelease, "ratio", goal{}, times...)
	return nil
}

func (r *lowZoomRun) measureFile(ctx context.Context, layer string, zoom, row, column int) error {
	var times, cpu []float64
	for round := range fileRepeats * r.rounds {
		old, now, err := r.fetch(ctx, fmt.Sprint(layer, round), zoom, row, column, "")
		if err != nil {
			return err
		}
		times = append(times, now.time/old.time)
		cpu = append(cpu, now.nodeCPU/old.nodeCPU)
	}
	name := fmt.Sprintf("lowzoom/file/%s/zoom%d", layer, zoom)
	r.add(name+"/time-to-"+lastRelease, "ratio", atMost(1.25), times...)
	r.add(name+"/cpu-to-"+lastRelease, "ratio", atMost(1.25), cpu...)
	return nil
}
