package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// withCaptureDatabase runs a measurement with an empty database, whose tables bulkEnvironment captures.
func withCaptureDatabase(ctx context.Context, b *bench, measure func(*tableRun, context.Context) error) (err error) {
	server, end, err := startDatabase(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	r := &tableRun{bench: b, server: server, captured: bulkEnvironment}
	r.admin, err = pgx.Connect(ctx, server.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	if err != nil {
		return err
	}
	defer r.admin.Close(ctx)
	if _, err := r.admin.Exec(ctx, "CREATE EXTENSION postgis"); err != nil {
		return err
	}
	return measure(r, ctx)
}

// manyCaptures measures how the cost of a round of captures grows with the number of tables.
func manyCaptures(ctx context.Context, b *bench) error {
	return withCaptureDatabase(ctx, b, (*tableRun).compareTableCounts)
}

// firstCaptures measures how the time of a first deployment grows with the number of its captured tables.
func firstCaptures(ctx context.Context, b *bench) error {
	return withCaptureDatabase(ctx, b, (*tableRun).compareFirstDeployments)
}

// projectedCapture measures the capture of a large table that has to be converted to WGS 84.
func projectedCapture(ctx context.Context, b *bench) error {
	return withCaptureDatabase(ctx, b, (*tableRun).captureProjected)
}

func (r *tableRun) compareTableCounts(ctx context.Context) error {
	var cpu []float64
	for _, count := range []int{20, 200} {
		samples, err := r.captureTables(ctx, count)
		if err != nil {
			return err
		}
		r.add(fmt.Sprintf("capture-tables/%d/cpu", count), "ms", goal{}, samples...)
		cpu = append(cpu, median(samples))
	}
	r.add("capture-tables/ten-times-the-tables", "times", atMost(12), cpu[1]/cpu[0])
	return nil
}

func (r *tableRun) compareFirstDeployments(ctx context.Context) error {
	counts := [2]int{200, 20}
	layers, _, err := r.createSmallTables(ctx, counts[0])
	if err != nil {
		return err
	}
	values, err := r.alternate(func(side int) (float64, error) {
		took, err := r.deployFirst(ctx, layers[:counts[side]])
		return milliseconds(took), err
	})
	if err == nil {
		r.addRatio("capture-first/deployment", "ms", [2]string{"200-tables", "20-tables"}, values, atMost(12))
	}
	return err
}

// deployFirst starts a cluster without layers, commits the given layer definitions, and asks the cluster to sync with
// Git. It returns the time from that request until the layers are served.
func (r *tableRun) deployFirst(ctx context.Context, layers []string) (time.Duration, error) {
	r.layers = map[string][]string{bulkEnvironment: nil, urgentEnvironment: nil}
	stop, err := r.start(ctx, nil)
	if err != nil {
		return 0, err
	}
	defer stop()
	return r.swap(ctx, bulkEnvironment, strings.Join(layers, ","))
}

// createSmallTables creates `count` tables. For each, it returns a layer definition, and an SQL statement that changes
// one row.
func (r *tableRun) createSmallTables(ctx context.Context, count int) (layers, loads []string, err error) {
	const rows = 100
	for i := range count {
		name := fmt.Sprint("small", i)
		if err := r.create(ctx, name, rows); err != nil {
			return nil, nil, err
		}
		// Tables with equal rows would share one file and one index.
		if _, err := r.admin.Exec(ctx, "UPDATE "+name+" SET name = name || $1", name); err != nil {
			return nil, nil, err
		}
		layers = append(layers, tableLayer(name, name, ""))
		loads = append(loads, "UPDATE "+name+" SET name = name || 'a' WHERE id = 1")
	}
	return layers, loads, nil
}

// captureTables changes some small tables in each round, and returns the CPU time that the nodes need to publish them all.
func (r *tableRun) captureTables(ctx context.Context, count int) (cpu []float64, err error) {
	layers, loads, err := r.createSmallTables(ctx, count)
	if err != nil {
		return nil, err
	}
	r.layers = map[string][]string{bulkEnvironment: layers, urgentEnvironment: nil}
	stop, err := r.start(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer stop()
	run := &captureRun{tableRun: r}
	for range r.rounds {
		if _, err := r.admin.Exec(ctx, strings.Join(loads, "; ")); err != nil {
			return nil, err
		}
		took, err := run.take(ctx, "Published")
		if err != nil {
			return nil, err
		}
		cpu = append(cpu, milliseconds(took.cpu))
	}
	return cpu, nil
}

// captureProjected compares the capture of a table in UTM with one export of it, in each round.
func (r *tableRun) captureProjected(ctx context.Context) error {
	const table = `CREATE UNLOGGED TABLE parcels AS
SELECT i AS id, 'parcel ' || i AS name, i %% 7 AS zone, ST_MakeEnvelope(x, y, x + 19.873, y + 19.419, 25832)::geometry(Polygon, 25832) AS geom
  FROM generate_series(1, %d) i, LATERAL (SELECT 450000 + i %% 4000 * 20.137::float8 AS x, 5500000 + i / 4000 * 20.291::float8 AS y) corner;
ALTER TABLE parcels ADD PRIMARY KEY (id)`
	if _, err := r.admin.Exec(ctx, fmt.Sprintf(table, r.rows)); err != nil {
		return err
	}
	syscall.Sync() // or writing the table to disk would stall the nodes' logs later
	layer := strings.Replace(tableLayer("parcels", "parcels", ""), "4326", "25832", 1)
	r.layers = map[string][]string{bulkEnvironment: {layer}, urgentEnvironment: nil}
	stop, err := r.start(ctx, nil)
	if err != nil {
		return err
	}
	defer stop()
	run := &captureRun{tableRun: r, name: "capture-projected", samples: map[string][]float64{}}
	peak := run.watchMemory(ctx)
	for round := 0; round < r.rounds && err == nil; round++ {
		_, err = run.loadAndTake(ctx, round)
	}
	r.add(run.name+"/anonymous-memory", "MB", atMost(300), peak())
	if err != nil {
		return err
	}
	r.add(run.name+"/ogr2ogr", "ms", goal{}, run.samples["ogr2ogr"]...)
	r.add(run.name+"/take", "ms", goal{}, run.samples["take"]...)
	r.add(run.name+"/take-to-ogr2ogr", "times", atMost(1), run.samples["take-to-ogr2ogr"]...)
	r.add(run.name+"/take-cpu-to-ogr2ogr", "times", goal{}, run.samples["take-cpu-to-ogr2ogr"]...)
	return nil
}
