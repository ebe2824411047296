package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// tableRun is a database, and a cluster with two environments that read it over one connection string.
type tableRun struct {
	*bench

	server *postgres.Server
	admin  *pgx.Conn
	repo   *gitserver.Repo
	client *client.Client
	// layers has the definitions of each environment's layers.
	layers map[string][]string
	// captured names the environment that captures its tables, if any.
	captured string
	nodes    []*harness.Node
}

// tables measures what plans and scheduled checks cost a database.
func tables(ctx context.Context, b *bench) (err error) {
	server, end, err := startDatabase(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	r := &tableRun{bench: b, server: server}
	r.admin, err = pgx.Connect(ctx, server.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	if err != nil {
		return err
	}
	defer r.admin.Close(ctx)
	if _, err := r.admin.Exec(ctx, "CREATE EXTENSION postgis"); err != nil {
		return err
	}
	for _, count := range []int{60, 600} {
		if err := r.watch(ctx, count); err != nil {
			return err
		}
	}
	for name, rows := range map[string]int{"million0": b.rows, "million1": b.rows, "huge": 10 * b.rows} {
		if err := r.create(ctx, name, rows); err != nil {
			return err
		}
	}
	syscall.Sync() // or writing the new tables to disk would stall the nodes' logs later
	r.layers = map[string][]string{bulkEnvironment: {tableLayer("big", "million0", "")}, urgentEnvironment: {tableLayer("small", "t0", "")}}
	stop, err := r.start(ctx, nil)
	if err != nil {
		return err
	}
	defer stop()
	if err := r.plans(ctx); err != nil {
		return err
	}
	return r.beside(ctx)
}

func (r *tableRun) create(ctx context.Context, name string, rows int) error {
	const table = `DROP TABLE IF EXISTS %[1]s;
CREATE UNLOGGED TABLE %[1]s AS SELECT i AS id, 'parcel ' || i AS name, i %% 7 AS zone,
  ST_MakeEnvelope(i %% 4000 / 4e3::float8, i / 4e7::float8, (i %% 4000 + 1) / 4e3::float8, (i + 4000) / 4e7::float8, 4326)::geometry(Polygon, 4326) AS geom
  FROM generate_series(1, %d) i;
ALTER TABLE %[1]s ADD PRIMARY KEY (id)`
	if _, err := r.admin.Exec(ctx, fmt.Sprintf(table, name, rows)); err != nil {
		return err
	}
	_, err := r.admin.Exec(ctx, "VACUUM ANALYZE "+name)
	return err
}

func tableLayer(id, table, more string) string {
	const layer = `{"id": %q, "title": "Parcels", "datasource": "gis", "table": %q, "geometryColumn": "geom", "geometryType": "Polygon", "srid": 4326%s}`
	return fmt.Sprintf(layer, id, table, more)
}

func (r *tableRun) commit() {
	connection := r.server.Net(postgres.Admin, postgres.AdminPassword, "postgres")
	files := map[string]string{}
	for environment, layers := range r.layers {
		files["environments/"+environment+"/metadata.json"] = `{"services": [{"id": "maps", "title": "Maps", "layers": [` + strings.Join(layers, ",") + `]}]}`
		files["environments/"+environment+"/appsettings.json"] = publicAccess
		source := `"id": "gis", "type": "PostgreSQL", "connectionString": "` + connection + `"`
		if environment == r.captured {
			source += `, "capture": {}`
		}
		files["environments/"+environment+"/datasources.json"] = `{"datasources": [{` + source + `}]}`
	}
	r.repo.Commit(gitserver.Change{Files: gitserver.Texts(files)})
}

// start starts a cluster that serves the layers.
func (r *tableRun) start(ctx context.Context, registry section) (stop func(), err error) {
	r.repo = gitserver.NewRepo(r.t, filepath.Join(r.t.TempDir(), "config.git"))
	r.commit()
	cluster, err := r.startCluster(ctx, clusterSpec{
		repository: "file://" + r.repo.Dir, pollSeconds: neverSeconds, registry: registry,
		environments: []string{bulkEnvironment, urgentEnvironment}, policy: section{"MinimumRiskLevelForApproval": "Critical"},
	})
	if err != nil {
		return nil, err
	}
	all, err := cluster.client(0)
	if err != nil {
		return nil, err
	}
	r.nodes = cluster.Nodes
	r.client = all
	stop = func() {
		all.Close()
		cluster.stop()
	}
	if err := errors.Join(r.await(ctx, bulkEnvironment, 1), r.await(ctx, urgentEnvironment, 1)); err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

// activations returns the number of an environment's finished activations.
func (r *tableRun) activations(ctx context.Context, environment string) (uint64, error) {
	answer, err := r.client.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: environment})
	e := answer.GetEnvironment()
	if failure := e.GetCurrentDeployment().GetErrorMessage(); failure != "" {
		return 0, errors.New(failure)
	}
	if e.GetOperation() != nil {
		return max(e.GetActivationIndex(), 1) - 1, err
	}
	return e.GetActivationIndex(), err
}

func (r *tableRun) await(ctx context.Context, environment string, activation uint64) error {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	for harness.Pause(ctx, 5*time.Millisecond) {
		if done, err := r.activations(ctx, environment); err != nil || done >= activation {
			return err
		}
	}
	return ctx.Err()
}

// swap points the only layer of an environment at another table, and returns the time from the sync until that is deployed.
func (r *tableRun) swap(ctx context.Context, environment, layer string) (time.Duration, error) {
	before, err := r.activations(ctx, environment)
	if err != nil {
		return 0, err
	}
	r.layers[environment] = []string{layer}
	r.commit()
	begun := time.Now()
	if _, err := r.client.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: environment}); err != nil {
		return 0, err
	}
	err = r.await(ctx, environment, before+1)
	return time.Since(begun), err
}

// plans times the whole deployment of a swapped table, which includes its plan, in turns with a scan of both tables.
func (r *tableRun) plans(ctx context.Context) error {
	var scans, ratios []float64
	for round := range r.rounds {
		begun := time.Now()
		if _, err := r.admin.Exec(ctx, "SELECT count(*), ST_Extent(geom) FROM million0; SELECT count(*), ST_Extent(geom) FROM million1"); err != nil {
			return err
		}
		scan := milliseconds(time.Since(begun))
		took, err := r.swap(ctx, bulkEnvironment, tableLayer("big", fmt.Sprint("million", (round+1)%2), ""))
		if err != nil {
			return err
		}
		scans = append(scans, scan)
		ratios = append(ratios, milliseconds(took)/scan)
	}
	r.add("tables/count-and-extent", "ms", goal{}, scans...)
	r.add("tables/swap-to-count-and-extent", "times", atMost(3), ratios...)
	return nil
}

// beside times swaps of small tables, on the idle cluster and while the other environment plans and checks a huge one.
func (r *tableRun) beside(ctx context.Context) error {
	var samples []timing
	sample := func() error {
		took, err := r.swap(ctx, urgentEnvironment, tableLayer("small", fmt.Sprint("t", (len(samples)+1)%600), ""))
		samples = append(samples, timing{action: "swap", step: "huge", took: took})
		harness.Pause(ctx, 5*samplePause)
		return err
	}
	for range idleSamples {
		if err := sample(); err != nil {
			return err
		}
	}
	before, err := r.activations(ctx, bulkEnvironment)
	r.layers[bulkEnvironment] = []string{tableLayer("big", "huge", `, "checks": [{"every": "name IS NOT NULL"}]`)}
	for done := before; err == nil && done <= before; {
		if err := sample(); err != nil {
			return err
		}
		done, err = r.activations(ctx, bulkEnvironment)
	}
	r.addSlowdown("tables/beside-huge", "swap", samples[:idleSamples], samples[idleSamples:])
	return err
}

// watch measures the share of time for which the database works on scheduled checks, by its own statistics. The interval
// is a second, so that only the budget limits them.
func (r *tableRun) watch(ctx context.Context, count int) error {
	const window = 2 * time.Minute
	r.layers = map[string][]string{}
	for i := range count {
		name := fmt.Sprint("t", i)
		if err := r.create(ctx, name, 1000); err != nil {
			return err
		}
		environment := []string{bulkEnvironment, urgentEnvironment}[i%2]
		r.layers[environment] = append(r.layers[environment], tableLayer(name, name, `, "checks": [{"every": "name IS NOT NULL"}]`))
	}
	stop, err := r.start(ctx, section{"DataCheckInterval": "1s", "ProbeInterval": "1h"})
	if err != nil {
		return err
	}
	defer stop()
	var busy [2]float64
	for i, pause := range []time.Duration{20 * time.Second, window} { // statistics arrive up to ten seconds late
		harness.Pause(ctx, pause)
		const query = "SELECT active_time + idle_in_transaction_time FROM pg_stat_database WHERE datname = current_database()"
		if err := r.admin.QueryRow(ctx, query).Scan(&busy[i]); err != nil {
			return err
		}
	}
	r.add(fmt.Sprint("tables/watch-", count), "%", atMost(2), 100*(busy[1]-busy[0])/milliseconds(window))
	return nil
}
