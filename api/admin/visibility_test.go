package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestFilesWithFeaturesAreNotShown(t *testing.T) {
	a := serve(t)
	all := files("Roads", "a.geojson")
	for _, name := range []string{"common/data/a.txt", "development/data/a.txt", "common/layers/staff.yaml", "development/a.csv"} {
		all["environments/"+name] = "withheld"
	}
	all["environments/development/a.json"] = `{"type":"Feature","id":"withheld"}`
	all["environments/development/README.md"] = "shown"
	all["environments/development/esri.json"] = `{"features":[{"attributes":{"owner":"withheld"}}]}`
	response := a.plan(t, &pb.PlanDeploymentRequest{Id: a.commit(t, strings.Repeat("01", 20), all), IncludeFiles: true}).String()
	if strings.Contains(response, "withheld") || !strings.Contains(response, "shown") {
		t.Error(response)
	}
}

func TestStatusOfOtherEnvironmentsIsHidden(t *testing.T) {
	c := &core{Store: admintest.New(t).Store()}
	lines := []string{"production: theirs", "in production it is theirs", "development: ours"}
	status := &pb.GetStatusResponse{Servers: []*pb.Server{{
		Warnings: lines, Serves: []*pb.ServedBy{{Environment: "production", Message: "theirs"}, {Environment: "development", Message: "ours"}},
	}}}
	for environment, theirs := range map[string]int{"development": 0, AllEnvironments: 3} {
		shown := fmt.Sprint(c.withoutOtherEnvironments(Identity{Roles: map[string]Role{environment: Viewer}}, status))
		if strings.Count(shown, "theirs") != theirs || strings.Count(shown, "ours") != 2 {
			t.Errorf("viewer@%s: %s", environment, shown)
		}
	}
}

func TestCommandWithoutEnvironmentNeedsTheRoleEverywhere(t *testing.T) {
	state := admintest.New(t).Store().State()
	poll := &pb.Payload{Command: &pb.Payload_RequestPoll{}}
	for environment, allowed := range map[string]bool{"development": false, AllEnvironments: true} {
		if err := CheckCommand(state, Identity{Roles: map[string]Role{environment: Deployer}}, poll); (err == nil) != allowed {
			t.Errorf("deployer@%s: %v", environment, err)
		}
	}
}

// A file whose layer is removed or added is an ordinary file in one of the two versions.
func TestFormerDataFileIsNotShown(t *testing.T) {
	const name = "environments/development/owners.txt"
	texts := map[string][]byte{name: []byte("x;y;owner\n1;2;withheld\n")}
	named := withheldFiles(&model.Model{Environment: "development", DataSources: []model.DataSource{{Files: []model.DataFile{{Path: name}}}}}, nil)
	unnamed := withheldFiles(&model.Model{Environment: "development", Files: []model.FileDigest{{Path: name}}}, texts)
	if shown := fmt.Sprint(fileDifferences(nil, texts, named, unnamed), fileDifferences(texts, nil, unnamed, named)); strings.Contains(shown, "withheld") {
		t.Error(shown)
	}
}

func TestReasonsOfAnotherEnvironmentAreHidden(t *testing.T) {
	for text, test := range map[string]struct {
		change    func(gated)
		shareable bool
	}{
		"to serve commit":   {func(g gated) { g.Stage("development", g.waiting("development")) }, true},
		"waits: the window": {func(gated) {}, false},
		"healthy for 0 of":  {func(g gated) { g.serve(); g.health(true) }, true},
		"holidays":          {func(g gated) { g.pause(0) }, false},
		"the table is gone": {func(g gated) { g.serve(); g.health(false); g.Advance(time.Hour); g.health(false) }, false},
	} {
		g := gated{admintest.New(t)}
		g.Gate("main", 2*time.Hour)
		g.Push("new")
		test.change(g)
		c := &core{Config: Config{Store: g.Store()}.withDefaults()}
		state := g.Store().State()
		d := state.Deployment(g.waiting("production"))
		m := &pb.Deployment{Id: d.ID}
		addWaiting(m, state, d)
		addDecision(m, state, d)
		for _, role := range []Role{NoRole, Viewer} {
			caller := Identity{Roles: map[string]Role{"production": Viewer, "development": role}}
			service := &clusters{core: c}
			ctx := withIdentity(t.Context(), caller)
			servers, members := service.servers(ctx, state, Status{Servers: []RaftServer{{ID: "n1"}}})
			entries := service.attention(ctx, state, &pb.GetStatusResponse{Servers: servers}, members)
			shown := fmt.Sprint(c.withoutOtherEnvironments(caller, m), c.withoutOtherEnvironments(caller, servers[0]), entries)
			if strings.Contains(shown, text) != (test.shareable || role == Viewer) {
				t.Errorf("%q with the role %v: %s", text, role, shown)
			}
		}
	}
}
