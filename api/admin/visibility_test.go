package admin

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestFilesWithFeaturesAreNotShown(t *testing.T) {
	a, all := serve(t), files("Roads", "a.geojson")
	for _, name := range []string{"common/data/a.txt", "development/data/a.txt", "common/layers/staff.yaml", "development/a.csv"} {
		all["environments/"+name] = "withheld"
	}
	all["environments/development/a.json"], all["environments/development/README.md"] = `{"type":"Feature","id":"withheld"}`, "shown"
	answer := a.plan(t, &pb.PlanDeploymentRequest{Id: a.commit(t, strings.Repeat("01", 20), all), IncludeFiles: true}).String()
	if strings.Contains(answer, "withheld") || !strings.Contains(answer, "shown") {
		t.Error(answer)
	}
}

func TestStatusOfOtherEnvironmentsIsHidden(t *testing.T) {
	c := &core{Config: Config{Store: admintest.New(t).Store()}}
	lines := []string{"production: theirs", "development: ours"}
	status := &pb.GetStatusResponse{Servers: []*pb.Server{{
		Notices: lines, Warnings: lines, Serves: []*pb.ServedBy{{Environment: "production", Message: "theirs"}, {Environment: "development", Message: "ours"}},
	}}}
	for environment, theirs := range map[string]int{"development": 0, AllEnvironments: 3} {
		shown := fmt.Sprint(c.withoutOtherEnvironments(Identity{Roles: map[string]Role{environment: Viewer}}, status))
		if strings.Count(shown, "theirs") != theirs || strings.Count(shown, "ours") != 3 {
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
