package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// captureRun serves one table twice: captured in bulkEnvironment, and live in urgentEnvironment.
type captureRun struct {
	*tableRun

	name string
	// samples has the results of all rounds, by their names.
	samples map[string][]float64
	body    bytes.Buffer
}

// laterPages is the number of pages of each kind after the first one. They take less than a millisecond.
const laterPages = 200

// effort is the duration of a job, and the CPU time of all processes but the database's.
type effort struct{ wall, cpu time.Duration }

// captures measures captured tables of two sizes.
func captures(ctx context.Context, b *bench) error {
	return withCaptureDatabase(ctx, b, (*tableRun).compareRowCounts)
}

func (r *tableRun) compareRowCounts(ctx context.Context) error {
	if _, err := r.admin.Exec(ctx, "CREATE TABLE unrelated (n integer)"); err != nil {
		return err
	}
	var took []float64
	for _, rows := range []int{r.rows / 10, r.rows} {
		run := &captureRun{tableRun: r, name: fmt.Sprint("captures/", rows), samples: map[string][]float64{}}
		if err := run.measure(ctx, rows); err != nil {
			return err
		}
		took = append(took, median(run.samples["take"]))
	}
	r.add("captures/ten-times-the-rows", "times", atMost(12), took[1]/took[0])
	return r.compareWithRelease(ctx)
}

// compareWithRelease compares the CPU time that this build and the last release need to capture the same rows.
func (r *tableRun) compareWithRelease(ctx context.Context) error {
	folder, err := prepareRelease(released.Newest)
	if err != nil {
		return err
	}
	var sides [2]*captureRun
	for i, program := range []string{r.program, filepath.Join(folder, "honua")} {
		layers := map[string][]string{bulkEnvironment: {tableLayer("parcels", "parcels", "")}, urgentEnvironment: nil}
		sides[i] = &captureRun{tableRun: &tableRun{
			bench: r.withProgram(program), server: r.server, admin: r.admin, captured: bulkEnvironment, layers: layers,
		}}
		stop, err := sides[i].start(ctx, nil)
		if err != nil {
			return err
		}
		defer stop() //nolint:revive // both clusters run until the measurement ends
	}
	loads := 0
	values, err := r.alternate(func(side int) (float64, error) {
		if side == 0 {
			loads++
			const load = `UPDATE parcels SET name = name || 'b', geom = CASE WHEN id % 200 < 100 THEN ST_Translate(geom, 0, 1e-4) ELSE geom END
				WHERE id % 100 = $1`
			if _, err := r.admin.Exec(ctx, load, loads); err != nil {
				return 0, err
			}
		}
		took, err := sides[side].take(ctx, "Published")
		return milliseconds(took.cpu), err
	})
	if err == nil {
		r.addRatio("captures/cpu", "ms", [2]string{thisBuild, lastRelease}, values, atMost(1.05))
	}
	return err
}

func (r *captureRun) measure(ctx context.Context, rows int) error {
	if err := r.create(ctx, "parcels", rows); err != nil {
		return err
	}
	const indexes = `CREATE INDEX ON parcels (zone); CREATE INDEX ON parcels (name COLLATE "C"); ANALYZE parcels`
	if _, err := r.admin.Exec(ctx, indexes); err != nil {
		return err
	}
	syscall.Sync() // or writing the table to disk would stall the nodes' logs later
	layer := []string{tableLayer("parcels", "parcels", "")}
	r.layers = map[string][]string{bulkEnvironment: layer, urgentEnvironment: layer}
	stop, err := r.start(ctx, nil)
	if err != nil {
		return err
	}
	defer stop()
	if err := r.pages(ctx, "cold"); err != nil { // the first use builds the column indexes
		return err
	}
	if err := awaitColumns(ctx, r.nodes[0]); err != nil {
		return err
	}
	peak := r.watchMemory(ctx)
	for round := 0; round < r.rounds && err == nil; round++ {
		err = r.round(ctx, round)
	}
	r.add(r.name+"/anonymous-memory", "MB", atMost(300), peak())
	if err != nil {
		return err
	}
	for _, result := range []struct {
		name, unit string
		goal       goal
	}{
		{"ogr2ogr", "ms", goal{}}, {"take", "ms", goal{}},
		{"take-to-ogr2ogr", "times", atMost(1.5)}, {"take-cpu-to-ogr2ogr", "times", atMost(2)},
		{"unchanged-cpu-to-ogr2ogr", "times", atMost(1.0 / 3)},
	} {
		r.add(r.name+"/"+result.name, result.unit, result.goal, r.samples[result.name]...)
	}
	for _, page := range capturePages() {
		for _, when := range []string{"first", "later"} {
			name := when + "-" + page[0] + "-live-to-captured"
			r.add(r.name+"/"+name, "times", atLeast(2), r.samples[name]...)
		}
	}
	return nil
}

func (r *captureRun) sample(name string, value float64) {
	r.samples[name] = append(r.samples[name], value)
}

// loadAndTake changes 1 % of the rows, exports the table, and captures it. It returns the effort of the export.
func (r *captureRun) loadAndTake(ctx context.Context, round int) (effort, error) {
	if _, err := r.admin.Exec(ctx, "UPDATE parcels SET name = name || 'a' WHERE id % 100 = $1", round); err != nil {
		return effort{}, err
	}
	if _, err := r.admin.Exec(ctx, "VACUUM ANALYZE parcels"); err != nil {
		return effort{}, err
	}
	export, err := r.export(ctx)
	if err != nil {
		return effort{}, err
	}
	changed, err := r.take(ctx, "Published")
	r.sample("ogr2ogr", milliseconds(export.wall))
	r.sample("take", milliseconds(changed.wall))
	r.sample("take-to-ogr2ogr", changed.wall.Seconds()/export.wall.Seconds())
	r.sample("take-cpu-to-ogr2ogr", changed.cpu.Seconds()/export.cpu.Seconds())
	return export, err
}

// round captures a load, reads pages, and captures the unchanged table.
func (r *captureRun) round(ctx context.Context, round int) error {
	export, err := r.loadAndTake(ctx, round)
	if err != nil {
		return err
	}
	for _, when := range append([]string{"first"}, slices.Repeat([]string{"later"}, laterPages)...) {
		if err := r.pages(ctx, when); err != nil {
			return err
		}
	}
	if _, err := r.admin.Exec(ctx, "INSERT INTO unrelated VALUES (1)"); err != nil {
		return err
	}
	unchanged, err := r.take(ctx, "Unchanged")
	r.sample("unchanged-cpu-to-ogr2ogr", unchanged.cpu.Seconds()/export.cpu.Seconds())
	return err
}

// export copies the table into a GeoPackage.
func (r *captureRun) export(ctx context.Context) (effort, error) {
	file := filepath.Join(r.scratch, "export.gpkg")
	source := fmt.Sprintf("PG:host=127.0.0.1 port=%d dbname=postgres user=%s password=%s", r.server.Port, postgres.Admin, postgres.AdminPassword)
	command := exec.CommandContext(ctx, "ogr2ogr", "-f", "GPKG", file, source, "parcels")
	begun := time.Now()
	if out, err := command.CombinedOutput(); err != nil {
		return effort{}, fmt.Errorf("ogr2ogr: %w: %s", err, out)
	}
	return effort{time.Since(begun), command.ProcessState.UserTime() + command.ProcessState.SystemTime()}, os.Remove(file)
}

// take runs `honua capture take`, which returns once all nodes serve the result.
func (r *captureRun) take(ctx context.Context, outcome string) (effort, error) {
	before, err := r.nodesCPU()
	if err != nil {
		return effort{}, err
	}
	begun := time.Now()
	command := exec.CommandContext(ctx, r.program, "capture", "take", "-e", bulkEnvironment,
		"--address", r.nodes[0].GRPC, "--timeout", "30m", "-o", "json")
	out, err := command.CombinedOutput()
	took := time.Since(begun)
	tablesWithOutcome := bytes.Count(out, []byte(`"outcome": "`+outcome+`"`))
	if err != nil || tablesWithOutcome != len(r.layers[bulkEnvironment]) {
		return effort{}, errors.Join(fmt.Errorf("%w: the capture is not %s: %s", errAnswer, outcome, out), err)
	}
	after, err := r.nodesCPU()
	if err != nil {
		return effort{}, err
	}
	tables, err := r.client.Captures().ListCapturedTables(ctx, &pb.ListCapturedTablesRequest{AskNodes: true})
	if err == nil && len(tables.GetTables()[0].GetLaggingNodes()) > 0 {
		err = fmt.Errorf("%w: not all nodes serve the capture", errAnswer)
	}
	return effort{took, after - before}, err
}

func (r *captureRun) nodesCPU() (total time.Duration, err error) {
	for _, n := range r.nodes {
		own, err := cpuOf(n.PID())
		if err != nil {
			return 0, err
		}
		total += own
	}
	return total, nil
}

// capturePages returns names and queries. The broad filter matches every seventh row, so that the database needs no index
// for it, and the narrow one a thousandth of the rows.
func capturePages() [][2]string {
	return [][2]string{
		{"broad-filter", "filter=" + url.QueryEscape("zone = 3")},
		{"narrow-filter", "filter=" + url.QueryEscape("name >= 'parcel 770' AND name < 'parcel 771'")},
		{"sorted", "sortby=-name"},
	}
}

// pages asks the live and the captured layer for each page.
func (r *captureRun) pages(ctx context.Context, when string) error {
	for _, page := range capturePages() {
		var took []float64
		for _, environment := range []string{urgentEnvironment, bulkEnvironment} {
			path := "/environments/" + environment + "/ogc/collections/parcels/items?limit=100&" + page[1]
			_, ms, err := fetchInto(ctx, &r.body, http.DefaultClient, r.nodes[0], path)
			if err != nil {
				return err
			}
			took = append(took, ms)
		}
		r.sample(when+"-"+page[0]+"-live-to-captured", took[0]/took[1])
	}
	return nil
}

// watchMemory samples the anonymous memory of each node with its children. peak ends that, and returns the most.
func (r *captureRun) watchMemory(ctx context.Context) (peak func() float64) {
	ctx, stop := context.WithCancel(ctx)
	var watching sync.WaitGroup
	seen := []float64{0}
	watching.Go(func() {
		for harness.Pause(ctx, 100*time.Millisecond) {
			for _, n := range r.nodes {
				seen = append(seen, anonymousOf(n.PID()))
			}
		}
	})
	return func() float64 {
		stop()
		watching.Wait()
		return slices.Max(seen)
	}
}
