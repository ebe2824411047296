package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	towns "github.com/honua-io/honua-gitops/test/lib/tiles"
)

// asMVT is the query of a tile server.
const asMVT = `SELECT ST_AsMVT(q, 'town', 4096, 'geom', 'id') FROM (
	SELECT id, name, use, value, ST_AsMVTGeom(ST_Transform(geom, 3857), ST_TileEnvelope(%[2]d, %[4]d, %[3]d), 4096, 64) AS geom
	FROM %[1]s WHERE geom && ST_Transform(ST_TileEnvelope(%[2]d, %[4]d, %[3]d, margin => 64.0 / 4096), 4326)) q`

// settled is the time between a deployment and the first look at the map. All three nodes read the points meanwhile, from a
// database on the same machine.
const settled = 3 * time.Second

// townRun has each town as a table, and as a file with one layer for each round, so that no round finds a cached tile.
type townRun struct {
	*bench

	server          *postgres.Server
	admin           *pgx.Conn
	sources, layers []string
	host            string
	requests        atomic.Int64
}

// denseTiles measures the tiles of towns beside ST_AsMVT.
func denseTiles(ctx context.Context, b *bench) error {
	for _, count := range []int{50_000, 500_000} {
		if err := (&townRun{bench: b}).run(ctx, count); err != nil {
			return err
		}
	}
	return nil
}

func (r *townRun) run(ctx context.Context, count int) (err error) {
	server, end, err := startDatabase(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	r.server = server
	r.admin, err = pgx.Connect(ctx, server.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.admin.Close(ctx)) }()
	all := slices.DeleteFunc(towns.Towns(count), func(t *towns.Town) bool { return t.Name == "uneven" })
	data := r.t.TempDir()
	if err := r.load(ctx, data, append(all, towns.Zones("coarse", 20_000), towns.Zones("light", 20))); err != nil {
		return err
	}
	repo, err := newRepositoryOf(r.t, "development", r.configuration)
	if err != nil {
		return err
	}
	cluster, err := r.startCluster(ctx, clusterSpec{
		repository: repo.fileURL(), environments: []string{"development"}, pollSeconds: neverSeconds,
		registry: section{"DataDirectory": data},
	})
	if err != nil {
		return err
	}
	defer cluster.stop()
	r.host = cluster.Nodes[0].HTTP
	syscall.Sync()
	clock.Sleep(ctx, settled)
	name := fmt.Sprintf("towns/%d/", count)
	for _, town := range all {
		if err := r.coldTiles(ctx, name+town.Name, town); err != nil {
			return err
		}
	}
	return errors.Join(
		r.interiorTiles(ctx, name+"interior"),
		r.fairness(ctx, name+"fairness/file", "0"),
		r.fairness(ctx, name+"fairness/table", "-table"),
	)
}

func (r *townRun) load(ctx context.Context, dir string, all []*towns.Town) error {
	for _, town := range all {
		for _, statement := range append([]string{"CREATE EXTENSION IF NOT EXISTS postgis"}, town.SQL()...) {
			if _, err := r.admin.Exec(ctx, statement); err != nil {
				return err
			}
		}
		const layer = `{"id":"%[1]s%[2]v","title":"Town","datasource":%[3]q,"table":%[1]q,"geometryColumn":"geom","geometryType":%[4]q,"srid":4326}`
		r.layers = append(r.layers, fmt.Sprintf(layer, town.Name, "-table", "database", town.GeometryType))
		var source string
		for round := range r.rounds {
			if round == 0 || town.Name == "zones" { // another file, so that no round finds a cached outline
				source = fmt.Sprint(town.Name, round)
				r.sources = append(r.sources, fmt.Sprintf(`{"id":%q,"type":"GeoJSON","connectionString":"%[1]s.geojson"}`, source))
				content := town.GeoJSON() + strings.Repeat("\n", round)
				if err := os.WriteFile(filepath.Join(dir, source+".geojson"), []byte(content), 0o600); err != nil {
					return err
				}
			}
			r.layers = append(r.layers, fmt.Sprintf(layer, town.Name, round, source, town.GeometryType))
		}
	}
	return nil
}

func (r *townRun) configuration() ([]scaffold.File, error) {
	const dir = "environments/development/"
	connection := r.server.Net(postgres.Admin, postgres.AdminPassword, "postgres")
	sources := fmt.Sprintf(`{"datasources":[{"id":"database","type":"PostgreSQL","connectionString":%q},%s]}`, connection, strings.Join(r.sources, ","))
	layers := `{"services":[{"id":"towns","title":"Towns","layers":[` + strings.Join(r.layers, ",") + "]}]}"
	return []scaffold.File{{Path: dir + "datasources.json", Content: []byte(sources)}, {Path: dir + "metadata.json", Content: []byte(layers)}}, nil
}

// tile requests a tile so many columns east of the central one.
func (r *townRun) tile(ctx context.Context, layer string, zoom, east int, query string) (ms, kilobytes float64, err error) {
	row, column := towns.CentreTile(zoom)
	url := fmt.Sprintf("http://%s%s/%s/tiles/WebMercatorQuad/%d/%d/%d%s", r.host, collectionsPath, layer, zoom, row, column+east, query)
	begun := time.Now()
	size, err := transferred(ctx, url)
	return milliseconds(time.Since(begun)), float64(size) / 1000, err
}

// uncached returns a new filter that selects everything.
func (r *townRun) uncached() string { return fmt.Sprintf("?filter=value%%3E-%d", r.requests.Add(1)) }

func (r *townRun) coldTiles(ctx context.Context, name string, town *towns.Town) error {
	zoom := town.Zoom()
	row, column := towns.CentreTile(zoom)
	var times, sizes, fileRatios, laterRatios, tableRatios []float64
	for round := range r.rounds {
		begun := time.Now()
		if _, err := r.admin.Exec(ctx, fmt.Sprintf("SELECT length(("+asMVT+"))", town.Name, zoom, row, column)); err != nil {
			return err
		}
		reference := milliseconds(time.Since(begun))
		file, size, err := r.tile(ctx, fmt.Sprint(town.Name, round), zoom, 0, "")
		if err != nil {
			return err
		}
		later, _, err := r.tile(ctx, fmt.Sprint(town.Name, round), zoom, 0, "?properties=name,use,value") // the same tile, uncached
		if err != nil {
			return err
		}
		table, _, err := r.tile(ctx, town.Name+"-table", zoom, 0, r.uncached())
		if err != nil {
			return err
		}
		times = append(times, file)
		sizes = append(sizes, size)
		fileRatios = append(fileRatios, file/reference)
		laterRatios = append(laterRatios, later/reference)
		tableRatios = append(tableRatios, table/reference)
	}
	r.add(name+"/size", "KB", always(500), sizes...)
	r.add(name+"/file", "ms", goal{}, times...)
	limit := atMost(0.2)
	if town.Name == "zones" {
		r.add(name+"/later-to-asmvt", "ratio", limit, laterRatios...)
		limit = limit.missedBecause("the first tile of a large polygon parses all its vertices, which later tiles reuse")
	}
	r.add(name+"/file-to-asmvt", "ratio", limit, fileRatios...)
	r.add(name+"/table-to-asmvt", "ratio", goal{}, tableRatios...)
	return nil
}

// interiorTiles compares the tiles inside polygons of 200,000 and 20,000 vertices.
func (r *townRun) interiorTiles(ctx context.Context, name string) error {
	times := map[string][]float64{}
	for east := range 100 {
		for _, layer := range []string{"zones0", "coarse0"} {
			ms, _, err := r.tile(ctx, layer, 20, east-50, "")
			if err != nil {
				return err
			}
			times[layer] = append(times[layer], ms)
		}
	}
	r.add(name, "ratio", atMost(2), median(times["zones0"])/median(times["coarse0"]))
	return nil
}

// fairness compares the delay of a light layer beside two heavy layers with that beside one.
func (r *townRun) fairness(ctx context.Context, name, suffix string) error {
	one, err := r.delayBeside(ctx, suffix, "parcels")
	if err != nil {
		return err
	}
	two, err := r.delayBeside(ctx, suffix, "parcels", "buildings")
	if err != nil {
		return err
	}
	r.add(name+"/beside-one", "ms", goal{}, one)
	r.add(name+"/beside-two", "ms", goal{}, two)
	r.add(name, "ratio", atMost(2), two/one)
	return nil
}

// delayBeside returns the mean time of a light tile while three browsers behind one proxy request heavy ones.
func (r *townRun) delayBeside(ctx context.Context, suffix string, heavy ...string) (float64, error) {
	const (
		browserConnections = 18
		samples            = 60
		zoom               = 11
	)
	var done atomic.Bool
	var browsers errgroup.Group
	for i := range browserConnections {
		browsers.Go(func() (err error) {
			for err == nil && !done.Load() {
				_, _, err = r.tile(ctx, heavy[i%len(heavy)]+suffix, zoom, 0, r.uncached())
			}
			return err
		})
	}
	clock.Sleep(ctx, time.Second)
	var total, ms float64
	var err error
	for i := 0; i < samples && err == nil; i++ {
		clock.Sleep(ctx, 10*time.Millisecond)
		ms, _, err = r.tile(ctx, "light"+suffix, zoom, 0, r.uncached())
		total += ms
	}
	done.Store(true)
	return total / samples, errors.Join(err, browsers.Wait())
}

// transferred returns the size of a compressed answer.
func transferred(ctx context.Context, url string) (int64, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("Accept-Encoding", "gzip") // the client does not unpack what was asked for in this way
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return 0, fmt.Errorf("%w: %s: %s", errAnswer, url, response.Status)
	}
	return io.Copy(io.Discard, response.Body)
}
