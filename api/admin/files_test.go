package admin

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

const layersFile = `{"services":[{"id":"gis","title":"GIS","layers":[
  {"id":"roads","title":"ROADS","datasource":"files","table":"x","geometryColumn":"geometry","geometryType":"Point","srid":4326,"properties":[{"name":"name","type":"string"}]},
  {"id":"cadastre","title":"Cadastre","datasource":"files","table":"x","geometryColumn":"geometry","geometryType":"Point","srid":4326,"properties":[{"name":"name","type":"string"}]}]}]}`

// files returns a configuration of development with a title, and a connection string.
func files(title, connection string) map[string]string {
	kind := "GeoJSON"
	if strings.HasPrefix(connection, "Host=") {
		kind = "PostgreSQL"
	}
	return map[string]string{
		"environments/development/metadata.json":    strings.Replace(layersFile, "ROADS", title, 1),
		"environments/development/datasources.json": `{"datasources":[{"id":"files","type":"` + kind + `","connectionString":"` + connection + `"}]}`,
	}
}

// commit records the version of a commit, compared with what is deployed, and returns the deployment.
func (a *api) commit(t *testing.T, sha string, files map[string]string) string {
	t.Helper()
	return a.commitTo(t, "development", sha, files)
}

func (a *api) commitTo(t *testing.T, environment, sha string, files map[string]string) string {
	t.Helper()
	a.node.Advance(time.Second)
	parse := func(digest string) *model.Model {
		c, err := storedVersionOf(a.node.Store().State(), digest)
		if err != nil || c == nil {
			return nil
		}
		return c.Parse(environment).Model
	}
	var next planning.StoredVersion
	for path, text := range files {
		next.Files = append(next.Files, parser.File{Path: path, Content: []byte(text)})
	}
	encoded, digest, err := planning.EncodeVersion(next)
	if err != nil {
		t.Fatal(err)
	}
	env := a.node.Environment(environment)
	before := (*model.Model)(nil)
	if env.Active != nil {
		before = parse(env.Active.Digest)
	}
	parsed := next.Parse(environment)
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	plan := plans.Diff(before, parsed.Model)
	plan.Commits = []plans.PlannedCommit{{Commit: sha, Author: "Ada", Message: "newest"}, {Commit: admintest.Commit("older"), Author: "Ada", Message: "Remove the cadastre"}}
	stored, err := plans.Encode(plan)
	if err != nil {
		t.Fatal(err)
	}
	a.node.Lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: digest[:8], Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	versions := planning.NewVersions(nil)
	served := must(versions.Stored(a.state(), environment, env.Base().Digest))(t)
	pushed := must(versions.Get(environment, digest, func() (planning.StoredVersion, error) { return next, nil }))(t)
	changes := planning.LayerChanges(served, pushed)
	return a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: environment, ExpectedSequence: env.Sequence, IdStem: environment + "-20261121-14" + sha[:4], Commit: sha, Digest: digest,
		PreviousCommit: env.DeployedCommit(), Branch: "main", Author: "Ada", Message: "newest", Plan: stored, Changes: changes,
	}}}).DeploymentID
}

func (a *api) deploy(id string) {
	a.node.Stage("development", id)
	a.node.Finish("development")
}

func (a *api) plan(t *testing.T, request *pb.PlanDeploymentRequest) *pb.PlanDeploymentResponse {
	t.Helper()
	response, err := a.deployments.PlanDeployment(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

// A commit that changes only other environments moves the deployed commit forward without a deployment. The next
// deployment is still compared with the files that are active.
func TestOnlyChangedFilesDiffer(t *testing.T) {
	a := serve(t)
	first := a.commit(t, strings.Repeat("01", 20), files("Roads", "a.geojson"))
	if response := a.plan(t, &pb.PlanDeploymentRequest{Id: first, IncludeFiles: true}); len(response.GetFiles()) != 2 || response.GetReplaces() != nil {
		t.Errorf("the first deployment: %d files, replaces %v", len(response.GetFiles()), response.GetReplaces())
	}
	a.deploy(first)
	elsewhere := strings.Repeat("02", 20)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{
		Branch: "main", Findings: []*pb.PollFinding{{Environment: "development", Commit: elsewhere, Digest: a.node.Environment("development").Active.Digest}},
	}}})
	second := a.commit(t, strings.Repeat("03", 20), files("All roads", "a.geojson"))
	for range 2 { // before and after it is active
		response := a.plan(t, &pb.PlanDeploymentRequest{Id: second, IncludeFiles: true})
		if response.GetPlan().GetFromCommit() != elsewhere || response.GetReplaces().GetCommit() != strings.Repeat("01", 20) {
			t.Errorf("from %s, replaces %s", response.GetPlan().GetFromCommit(), response.GetReplaces().GetCommit())
		}
		if len(response.GetFiles()) != 1 || strings.Count(response.GetFiles()[0].GetDifference(), "\n+") != 1 {
			t.Errorf("the files differ in %v", response.GetFiles())
		}
		if v := response.GetValues(); len(v) != 1 || v[0].GetField() != "title" || v[0].GetBefore() != "Roads" || v[0].GetAfter() != "All roads" {
			t.Errorf("the values are %v", v)
		}
		if c := response.GetCommits(); len(c) != 2 || c[1].GetMessage() != "Remove the cadastre" {
			t.Errorf("the commits are %v", c)
		}
		if a.node.Environment("development").Active.DeploymentID != second {
			a.deploy(second)
		}
	}
}

func TestCompareTwoVersions(t *testing.T) {
	a := serve(t)
	var ids []string
	for i, connection := range []string{"Host=db;Database=gis;Username=u;Password=one", "Host=db;Database=gis;Username=u;Password=two", "Host=other;Database=gis;Username=u;Password=two"} {
		ids = append(ids, a.commit(t, strings.Repeat(string(rune('a'+i)), 40), files("Roads", connection)))
		a.deploy(ids[i])
	}
	response := a.plan(t, &pb.PlanDeploymentRequest{Id: ids[0], Against: ids[2]})
	if len(response.GetFiles()) != 1 || len(response.GetPlan().GetModified()) != 1 || len(response.GetValues()) != 1 {
		t.Fatalf("got %v", response)
	}
	v := response.GetValues()[0]
	if v.GetBefore() != "Host=other;Database=gis;Username=u;Password=***" || v.GetAfter() != "Host=db;Database=gis;Username=u;Password=***" || !slices.Equal(v.GetLayers(), []string{"roads", "cadastre"}) {
		t.Errorf("got %v", v)
	}
	if strings.Contains(response.String(), "two") || strings.Contains(response.String(), "one") {
		t.Errorf("it shows a password: %v", response)
	}
	a.node.Advance(time.Second)
	_, err := a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Id: ids[0], Against: a.node.Create("production", "roads")})
	wantCode(t, err, codes.NotFound, "OTHER_ENVIRONMENT")
}

// A comparison of two versions has the changes of the features, too.
func TestFeaturesOfTwoVersions(t *testing.T) {
	a := serve(t, func(c *Config) { c.Compare = compareTitles })
	var ids []string
	for i, title := range []string{"Paths", "Roads"} {
		ids = append(ids, a.commit(t, strings.Repeat(string(rune('a'+i)), 40), files(title, "a.geojson")))
		a.deploy(ids[i])
	}
	response := a.plan(t, &pb.PlanDeploymentRequest{Id: ids[1], Against: ids[0]})
	if m := response.GetPlan().GetModified(); len(m) != 1 || m[0].GetData().GetReason() != "Paths to Roads" {
		t.Errorf("got %v", m)
	}
}

// compareTitles says from which title to which other one the layer roads changes.
func compareTitles(_ context.Context, before, after *model.Model, _ func(string) io.WriterTo) []plans.LayerData {
	old, _ := before.Layer("roads")
	now, _ := after.Layer("roads")
	return []plans.LayerData{{Layer: &now, Change: datachange.Summary{Reason: old.Title + " to " + now.Title}}}
}

// The console compares two environments at one commit, as honua plan --between does.
func TestCompareTwoEnvironments(t *testing.T) {
	a := serve(t, func(c *Config) { c.Compare = compareTitles })
	a.node.Gate("main", time.Hour)
	sha := strings.Repeat("0a", 20)
	a.commit(t, sha, files("All roads", "Host=db;Database=gis;Username=u;Password=one"))
	a.node.Advance(time.Second)
	own := map[string]string{}
	for path, text := range files("Roads", "Host=db;Database=gis;Username=u;Password=one") {
		own[strings.Replace(path, "development", "production", 1)] = text
	}
	production := a.commitTo(t, "production", sha, own)
	response := a.plan(t, &pb.PlanDeploymentRequest{Id: production, ConfigurationOf: "development"})
	if m := response.GetPlan().GetModified(); len(m) != 1 || (m[0].GetKind() != "Layer" && m[0].GetKind() != "Service") || len(response.GetPlan().GetAdded())+len(response.GetPlan().GetRemoved()) > 0 {
		t.Errorf("%v", response.GetPlan())
	}
	if got := response.GetPlan().GetModified()[0].GetData().GetReason(); got != "Roads to All roads" {
		t.Errorf("the features change from %q", got)
	}
	from := response.GetPlan().GetFromCommit()
	to := response.GetPlan().GetToCommit()
	if from != sha || to != sha {
		t.Errorf("from %s to %s", from, to)
	}
	a.node.Advance(time.Second)
	_, err := a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Id: a.node.Create("production", "other"), ConfigurationOf: "development"})
	wantCode(t, err, codes.FailedPrecondition, "NO_CONTENT")
}

func TestFilesThatAreNotShownLineByLine(t *testing.T) {
	large := bytes.Repeat([]byte("a"), maxComparedBytes+1)
	binary := []byte{0xff}
	for _, pair := range [][2][]byte{{large, nil}, {nil, large}, {binary, nil}, {nil, binary}} {
		prototest.Equal(t, fileDifference("a.txt", pair[0], pair[1], false), `path: "a.txt" truncated: true difference: "%d bytes before, %d bytes after"`, len(pair[0]), len(pair[1]))
	}
	prototest.Equal(t, fileDifference("a.txt", []byte("password=a\n"), []byte("password=b\n"), false), `path: "a.txt" difference: "Only a secret changed.\n"`)
	long := fileDifference("a.txt", nil, bytes.Repeat([]byte("a line\n"), maxDifferenceBytes/4), false)
	if text := long.GetDifference(); !long.GetTruncated() || len(text) > maxDifferenceBytes || !strings.HasSuffix(text, "+a line\n") {
		t.Errorf("%d bytes, truncated: %t", len(text), long.GetTruncated())
	}
}

func TestRemovedAndEmptyFilesDiffer(t *testing.T) {
	var paths []string
	for _, f := range fileDifferences(map[string][]byte{"gone": []byte("a"), "same": nil}, map[string][]byte{"empty": nil, "same": nil}, nil, nil) {
		paths = append(paths, f.GetPath())
	}
	if !slices.Equal(paths, []string{"empty", "gone"}) {
		t.Errorf("%q", paths)
	}
}

func TestComparisonNamesBothVersions(t *testing.T) {
	a := serve(t)
	first := a.commit(t, admintest.Commit("aa"), files("Roads", "a.geojson"))
	a.deploy(first)
	changed := files("Streets", "a.geojson")
	changed["environments/development/appsettings.json"] = `{"Cache": {"Password": "hunter2"}}`
	second := a.commit(t, admintest.Commit("bb"), changed)
	got := a.plan(t, &pb.PlanDeploymentRequest{Id: second, Against: first})
	prototest.Has(t, got, `plan { environment: "development" from_commit: %q to_commit: %q risk: RISK_LEVEL_MEDIUM }
		replaces { deployment_id: %q commit: %[1]q at { seconds: %[4]d } }
		values { kind: "Layer" id: "roads" field: "title" before: "Roads" after: "Streets" } values { kind: "Setting" id: "Cache" }`,
		admintest.Commit("aa"), admintest.Commit("bb"), first, epoch.Unix()+1)
	if len(got.GetCommits()) != 0 || strings.Contains(got.String(), "hunter2") {
		t.Errorf("%v", got)
	}
}
