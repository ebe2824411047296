package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// bulkEnvironment deploys the large file, and urgentEnvironment the small changes.
	bulkEnvironment   = "development"
	urgentEnvironment = "production"
	// idleSamples is how many commits and rollbacks are timed before each version of the large file.
	idleSamples = 10
	// rollbackDistance is how many commits a rollback goes back, so that no node still has its target open.
	rollbackDistance = 3
	// samplePause is the pause before each commit and rollback.
	samplePause = 100 * time.Millisecond
	// maxSlowdown is the goal: how many times as long as the idle median a sample may take.
	maxSlowdown = 5
)

// isolation measures I22. It times commits of a small CSV file and rollbacks in one environment, on the idle cluster and
// while another environment deploys a large file. Each round deploys one version of that file; all but the first are also
// compared.
func isolation(ctx context.Context, b *bench) error {
	repo := gitserver.NewRepo(b.t, filepath.Join(b.scratch, "repository", "config.git"))
	gitserver.Git(b.t, repo.Dir, "config", "uploadpack.allowFilter", "true")
	gitserver.Git(b.t, repo.Dir, "config", "uploadpack.allowAnySHA1InWant", "true")
	var blobs []string
	for version := range b.rounds {
		path := filepath.Join(b.scratch, "parcels.geojson")
		if err := writeParcels(path, b.bulkMegabytes*1e6, 0, version); err != nil {
			return err
		}
		// The threshold puts the file into a pack, as a Git host has done before anybody asks.
		blob := gitserver.Git(b.t, repo.Dir, "-c", "core.bigFileThreshold=1", "-c", "pack.compression=1", "hash-object", "-w", path)
		blobs = append(blobs, strings.TrimSpace(blob))
		if err := os.Remove(path); err != nil {
			return err
		}
	}
	overHTTP := gitserver.New(b.t, filepath.Dir(repo.Dir)).URL + "/config.git"
	if err := isolationOver(ctx, b, "http", overHTTP, repo, blobs); err != nil {
		return err
	}
	repo.DeleteBranch("main")
	return isolationOver(ctx, b, "file", "file://"+repo.Dir, repo, blobs)
}

func isolationOver(ctx context.Context, b *bench, transport, url string, repo *gitserver.Repo, blobs []string) error {
	r := &isolationRun{repo: repo}
	r.commit()
	var err error
	r.cluster, err = b.startCluster(ctx, clusterSpec{
		repository: url, environments: []string{bulkEnvironment, urgentEnvironment}, pollSeconds: neverSeconds,
		policy: section{"AfterRollback": "auto", "MinimumRiskLevelForApproval": "Critical"},
	})
	if err != nil {
		return err
	}
	defer r.cluster.stop()
	r.client, err = r.cluster.client(0)
	if err != nil {
		return err
	}
	defer r.client.Close()
	for range rollbackDistance + 1 {
		if _, err := r.timeCommit(ctx); err != nil {
			return err
		}
	}

	var idle, busy []timing
	var bulk []float64
	for _, blob := range blobs {
		for range idleSamples {
			pair, err := r.sample(ctx)
			if err != nil {
				return err
			}
			idle = append(idle, pair...)
		}
		begun := time.Now()
		during, err := r.sampleDuring(ctx, blob)
		if err != nil {
			return err
		}
		busy = append(busy, during...)
		bulk = append(bulk, time.Since(begun).Seconds())
	}
	name := "isolation/" + transport + "/"
	b.add(name+"large-file", "s", goal{}, bulk...)
	for _, action := range []string{"commit", "rollback"} {
		b.addSlowdown(name+action, action, idle, busy)
	}
	return nil
}

// timing is one commit or rollback.
type timing struct {
	action string
	// step is what the other environment was doing when it began.
	step string
	took time.Duration
}

// addSlowdown reports the timings of one action, as a whole and for each step of the bulk work.
func (b *bench) addSlowdown(name, action string, idle, busy []timing) {
	var quiet, loaded, ratios []float64
	for _, t := range idle {
		if t.action == action {
			quiet = append(quiet, milliseconds(t.took))
		}
	}
	byStep := map[string][]float64{}
	for _, t := range busy {
		if t.action == action {
			loaded = append(loaded, milliseconds(t.took))
			ratios = append(ratios, milliseconds(t.took)/median(quiet))
			byStep[t.step] = append(byStep[t.step], milliseconds(t.took))
		}
	}
	b.add(name+"/idle", "ms", goal{}, quiet...)
	b.add(name+"/busy", "ms", goal{}, loaded...)
	for _, step := range slices.Sorted(maps.Keys(byStep)) {
		b.add(name+"/busy/"+step, "ms", goal{}, byStep[step]...)
	}
	b.add(name+"/beside-idle", "times", always(maxSlowdown), ratios...)
}

// isolationRun is a cluster with two environments on one branch.
type isolationRun struct {
	repo    *gitserver.Repo
	cluster *running
	client  *client.Client
	// blob is the bulk environment's large file; empty before its first version.
	blob string
	// deployments has the id of the deployment of each small commit.
	deployments []string
}

// markerID is the id of a feature that only one version of the small file has.
func markerID(version int) int { return 1000 + version }

// commit commits the next version of the small file, and the current large file.
func (r *isolationRun) commit() {
	const metadata = `{"services": [{"id": "maps", "title": "Maps", "layers": [%s]}]}`
	const closures = `{"id": "closures", "title": "Closures", "datasource": "closures", "idColumn": "id", "geometryType": "Point", "srid": 4326}`
	const closureSource = `{"id": "closures", "type": "CSV", "path": "data/closures.csv"}`
	rows := func(marker int) string {
		var text strings.Builder
		text.WriteString("id,name,lon,lat\n")
		for id := range 20 {
			fmt.Fprintf(&text, "%d,Street %[1]d,8.%[1]d,50\n", id+1)
		}
		return text.String() + fmt.Sprintf("%d,Bridge %[1]d,8.5,50.5\n", marker)
	}
	bulk := "environments/" + bulkEnvironment
	urgent := "environments/" + urgentEnvironment
	files := gitserver.Texts(map[string]string{
		urgent + "/metadata.json":     fmt.Sprintf(metadata, closures),
		urgent + "/datasources.json":  `{"datasources": [` + closureSource + `]}`,
		urgent + "/data/closures.csv": rows(markerID(len(r.deployments))),
		bulk + "/appsettings.json":    publicAccess,
		bulk + "/metadata.json":       fmt.Sprintf(metadata, closures),
		bulk + "/datasources.json":    `{"datasources": [` + closureSource + `]}`,
		bulk + "/data/closures.csv":   rows(0),
	})
	if r.blob != "" {
		const parcels = `{"id": "parcels", "title": "Parcels", "datasource": "parcels", "geometryType": "Polygon", "srid": 4326}`
		const parcelSource = `{"id": "parcels", "type": "GeoJSON", "path": "data/parcels.geojson"}`
		files[bulk+"/metadata.json"] = gitserver.File{Content: fmt.Sprintf(metadata, closures+","+parcels)}
		files[bulk+"/datasources.json"] = gitserver.File{Content: `{"datasources": [` + closureSource + "," + parcelSource + `]}`}
		files[bulk+"/data/parcels.geojson"] = gitserver.File{SHA: r.blob}
	}
	r.repo.Commit(gitserver.Change{Files: files})
}

// sampleDuring samples until every node serves a new version of the large file. The first small commit carries that file.
func (r *isolationRun) sampleDuring(ctx context.Context, blob string) (all []timing, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*readyWithin)
	defer cancel()
	before, err := r.environment(ctx, bulkEnvironment)
	if err != nil {
		return nil, err
	}
	r.blob = blob
	for {
		pair, err := r.sample(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, pair...)
		now, err := r.environment(ctx, bulkEnvironment)
		if err != nil {
			return nil, err
		}
		if now.GetActiveDigest() != before.GetActiveDigest() && now.GetOperation() == nil {
			return all, r.awaitCaughtUp(ctx, now.GetActiveDigest())
		}
	}
}

// awaitCaughtUp waits until every node serves the large file, so that the next idle samples are idle.
func (r *isolationRun) awaitCaughtUp(ctx context.Context, digest string) error {
	for _, n := range r.cluster.Nodes {
		if err := awaitResponse(ctx, n, "/ogc/collections", func(r harness.Response) bool { return r.Digest() == digest }); err != nil {
			return err
		}
	}
	return nil
}

// sample times one commit and one rollback.
func (r *isolationRun) sample(ctx context.Context) ([]timing, error) {
	commit, err := r.timeCommit(ctx)
	if err != nil {
		return nil, fmt.Errorf("a small commit: %w", err)
	}
	rollback, err := r.timeRollback(ctx)
	if err != nil {
		return nil, fmt.Errorf("a rollback: %w", err)
	}
	return []timing{commit, rollback}, nil
}

func (r *isolationRun) timeCommit(ctx context.Context) (timing, error) {
	r.commit()
	t, active, err := r.timeSwitch(ctx, "commit", len(r.deployments), func() error {
		_, err := r.client.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: urgentEnvironment})
		return err
	})
	r.deployments = append(r.deployments, active)
	return t, err
}

func (r *isolationRun) timeRollback(ctx context.Context) (timing, error) {
	version := len(r.deployments) - 1 - rollbackDistance
	t, _, err := r.timeSwitch(ctx, "rollback", version, func() error {
		_, err := r.client.Deployments().RollbackDeployment(ctx, &pb.RollbackDeploymentRequest{
			Environment: urgentEnvironment, ToId: r.deployments[version], Reason: "a measurement", Actor: "bench",
		})
		return err
	})
	return t, err
}

// timeSwitch measures from a request until every node serves a version of the small file. It then waits for the end of the
// operation, and also returns the active deployment.
func (r *isolationRun) timeSwitch(ctx context.Context, action string, version int, request func() error) (timing, string, error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	clock.Sleep(ctx, samplePause)
	bulk, err := r.environment(ctx, bulkEnvironment)
	if err != nil {
		return timing{}, "", err
	}
	begun := time.Now()
	if err := request(); err != nil {
		return timing{}, "", err
	}
	for _, n := range r.cluster.Nodes {
		path := fmt.Sprintf("/environments/%s/ogc/collections/closures/items/%d", urgentEnvironment, markerID(version))
		if err := awaitServed(ctx, n, path); err != nil {
			return timing{}, "", err
		}
	}
	t := timing{action: action, step: stepOf(bulk), took: time.Since(begun)}
	for {
		e, err := r.environment(ctx, urgentEnvironment)
		if err != nil || e.GetOperation() == nil {
			return t, e.GetActiveDeploymentId(), err
		}
		clock.Sleep(ctx, 10*time.Millisecond)
	}
}

// environment returns an environment, or an error if its deployment has failed.
func (r *isolationRun) environment(ctx context.Context, name string) (*pb.Environment, error) {
	answer, err := r.client.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: name})
	if err != nil {
		return nil, err
	}
	if d := answer.GetEnvironment().GetCurrentDeployment(); d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_FAILED {
		return nil, fmt.Errorf("%s failed: %s", d.GetId(), d.GetErrorMessage())
	}
	return answer.GetEnvironment(), nil
}

// stepOf names what an environment is doing with its large file.
func stepOf(e *pb.Environment) string {
	switch {
	case e.GetOperation() != nil:
		return "staging"
	case e.GetTransfer() != nil:
		return "transfer"
	case e.GetPlanning() != nil:
		return e.GetPlanning().GetStep()
	default: // the first commit, which carries the file, and work that is not reported yet
		return "start"
	}
}
