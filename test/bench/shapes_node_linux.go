package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"

	"github.com/jackc/pgx/v5"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const (
	shapeEnvironment = "production"
	// These are the ids of the layers that serve a shape's table, and of their data sources.
	capturedLayer = "capture"
	liveLayer     = "live"
	// halfSuffix ends the id of a layer that publishes every second column.
	halfSuffix = "-half"
	// shapeTable is the table with a shape's features.
	shapeTable = "shape"
)

// layerIDs returns the layers that publish all columns.
func (r *shapeRun) layerIDs() []string {
	if !r.hasPeers() {
		return []string{fileLayer}
	}
	return []string{fileLayer, capturedLayer, liveLayer}
}

// publish loads the shape into a table, adds layers for that, and starts a node that serves them all.
func (r *shapeRun) publish(ctx context.Context) (err error) {
	if r.hasPeers() {
		if err := errors.Join(r.loadTable(ctx), r.addTableLayers(ctx)); err != nil {
			return err
		}
		r.tree.Commit("Publish the table")
	}
	r.node = r.newCluster(clusterSpec{
		repository: "file://" + r.tree.Dir, nodes: 1, environments: []string{shapeEnvironment}, pollSeconds: neverSeconds,
	})
	r.node.start()
	if err := r.node.awaitHealthy(ctx); err != nil {
		return err
	}
	first, err := r.awaitDeployment(ctx, pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
	if err != nil {
		return err
	}
	return r.approve(ctx, first)
}

// loadTable gives the table the indexes that the manual advises, and no others.
func (r *shapeRun) loadTable(ctx context.Context) error {
	database := fmt.Sprintf("PG:host=127.0.0.1 port=%d dbname=postgres user=%s password=%s", r.server.Port, postgres.Admin, postgres.AdminPassword)
	if _, err := r.ogr2ogr(ctx, database, "-overwrite", "-nln", shapeTable, "-lco", "GEOMETRY_NAME=geometry", "-lco", "FID=ogc_fid"); err != nil {
		return err
	}
	_, err := r.admin.Exec(ctx, "VACUUM ANALYZE "+shapeTable)
	return err
}

// columnNames returns the table's columns without its key and its geometry.
func (r *shapeRun) columnNames(ctx context.Context) ([]string, error) {
	const query = `SELECT column_name::text FROM information_schema.columns
		WHERE table_name = $1 AND column_name NOT IN ('ogc_fid', 'geometry') ORDER BY ordinal_position`
	rows, _ := r.admin.Query(ctx, query, shapeTable) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// addTableLayers adds the captured and the live layer, and for each source a layer with half of the columns.
func (r *shapeRun) addTableLayers(ctx context.Context) error {
	const sources = `{"datasources": [
		{"id": %q, "type": "PostgreSQL", "connectionString": %[3]q, "capture": {}},
		{"id": %[2]q, "type": "PostgreSQL", "connectionString": %[3]q}]}`
	connection := r.server.Net(postgres.Admin, postgres.AdminPassword, "postgres")
	r.tree.Write("environments/"+shapeEnvironment+"/datasources.json", fmt.Sprintf(sources, capturedLayer, liveLayer, connection))
	columns, err := r.columnNames(ctx)
	if err != nil {
		return err
	}
	var half []string
	for pair := range slices.Chunk(columns, 2) {
		half = append(half, "--column", pair[0])
	}
	add := func(id string, args ...string) error {
		_, err := r.honua(ctx, slices.Concat([]string{"layer", "add", "-e", shapeEnvironment, "--id", id}, args)...)
		return err
	}
	err = add(fileLayer+halfSuffix, append([]string{r.shape.path}, half...)...)
	for _, source := range []string{capturedLayer, liveLayer} {
		table := []string{"--datasource", source, "--table", shapeTable}
		err = errors.Join(err, add(source, table...), add(source+halfSuffix, slices.Concat(table, half)...))
	}
	return err
}

// awaitDeployment waits until the newest deployment is in a state, and returns its id.
func (r *shapeRun) awaitDeployment(ctx context.Context, state pb.DeploymentState) (id string, err error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	for harness.Pause(ctx, samplePause) {
		response, err := r.node.Client().Deployments().ListDeployments(ctx, &pb.ListDeploymentsRequest{PageSize: 1})
		if err != nil {
			return "", err
		}
		for _, newest := range response.GetDeployments() {
			if newest.GetState() == state {
				return newest.GetId(), nil
			}
			if newest.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_FAILED {
				return "", errors.New(newest.GetErrorMessage())
			}
		}
	}
	return "", fmt.Errorf("no deployment is %s: %w", state, ctx.Err())
}

// approve returns once the node serves the deployment.
func (r *shapeRun) approve(ctx context.Context, id string) error {
	deployments := r.node.Client().Deployments()
	shown, err := deployments.GetDeployment(ctx, &pb.GetDeploymentRequest{Id: id})
	if err != nil {
		return err
	}
	request := &pb.ApproveDeploymentRequest{Id: id, Approver: "bench"}
	for _, reason := range shown.GetDeployment().GetReview() { // the previous round has rolled the layer back
		request.AcceptedKeys = append(request.AcceptedKeys, reason.GetKey())
	}
	if _, err := deployments.ApproveDeployment(ctx, request); err != nil {
		return err
	}
	_, err = r.awaitDeployment(ctx, pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED)
	return err
}

// costOf returns what the node and the database spend while work runs.
func (r *shapeRun) costOf(work func() error) (cost meteredRun, err error) {
	processes := [][]int{{r.node.Nodes[0].PID(), r.server.PID()}}
	before, err := cpuOfAll(processes)
	if err != nil {
		return cost, err
	}
	cost.peak, err = peakDuring(processes[0][0], work)
	if err != nil {
		return cost, err
	}
	after, err := cpuOfAll(processes)
	if err != nil {
		return cost, err
	}
	cost.cpu = milliseconds(sum(after[0]) - sum(before[0]))
	return cost, nil
}

// timeDeployment takes a change of the data through its review, deploys it, and rolls it back.
func (r *shapeRun) timeDeployment(ctx context.Context) error {
	if err := r.writeNextVersion(ctx); err != nil {
		return err
	}
	r.tree.Commit("Export again")
	api := r.node.Client()
	var id string
	var commandCPU float64
	console := func(path string) func() error {
		return func() error {
			_, _, err := fetchInto(ctx, new(bytes.Buffer), http.DefaultClient, r.node.Nodes[0], "/ui/preview/"+id+path)
			return err
		}
	}
	command := func(args ...string) func() error {
		return func() error {
			run, err := r.honua(ctx, append(args, "--address", r.node.Nodes[0].GRPC)...)
			commandCPU = run.cpu
			return err
		}
	}
	type step struct {
		name string
		run  func() error
	}
	steps := []step{
		{"grpc/sync", func() (err error) {
			if _, err := api.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: shapeEnvironment}); err != nil {
				return err
			}
			id, err = r.awaitDeployment(ctx, pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
			return err
		}},
		{"grpc/plan", func() error {
			_, err := api.Deployments().PlanDeployment(ctx, &pb.PlanDeploymentRequest{Id: id})
			return err
		}},
		{"console/preview", console("")},
		{"console/columns", console("/columns/" + fileLayer)},
		{"console/changes", console("/changes/" + fileLayer)},
		{"console/changes-in-a-box", console("/changes/" + fileLayer + "?bbox=7.02,50.02,7.03,50.03")},
		{"grpc/approve", func() error { return r.approve(ctx, id) }},
		{"cli/deployment-list", command("deployment", "list")},
		{"cli/backup", command("cluster", "snapshot", "save", filepath.Join(r.scratch, fmt.Sprint("backup", r.version)))},
		{"cli/rollback", command("deployment", "rollback", "-e", shapeEnvironment, "--reason", "a benchmark")},
	}
	if r.hasPeers() {
		if _, err := r.admin.Exec(ctx, "UPDATE "+shapeTable+" SET name = name || 'a' WHERE ogc_fid % 100 = 1"); err != nil {
			return err
		}
		steps = append(steps, step{"cli/capture", command("capture", "take", "-e", shapeEnvironment)})
	}
	for _, s := range steps {
		commandCPU = 0
		cost, err := r.costOf(s.run)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		cost.cpu += commandCPU
		r.record(s.name, cost)
	}
	return nil
}
