package admin

import (
	"cmp"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestWhichDeploymentIsPlanned(t *testing.T) {
	a := serve(t)
	first := a.node.Deploy("first")
	second := a.node.Deploy("second")
	env := a.node.Environment("development")
	active := *env
	digest := a.state().Deployment(first).Digest
	for name, test := range map[string]struct {
		change func()
		want   string
	}{
		"the head is behind what is active": {func() {}, first},
		"the head is active":                {func() { env.Active = &fsm.Active{Commit: env.LatestCommit} }, ""},
		"the head changes nothing":          {func() { env.SyncedCommit = env.LatestCommit }, ""},
		"the head has the active record":    {func() { env.Active = &fsm.Active{DeploymentID: first} }, ""},
		"a deployment is applied":           {func() { env.Operation = &fsm.Operation{DeploymentID: second, TargetID: second} }, second},
		"a rollback is applied":             {func() { env.Operation = &fsm.Operation{DeploymentID: second, TargetID: first} }, first},
	} {
		*env = active
		env.LatestCommit = admintest.Commit("first")
		env.LatestDigest = digest
		test.change()
		if d := must(planned(a.state(), "", "development"))(t); cmp.Or(d, &fsm.Deployment{}).ID != test.want {
			t.Errorf("%s: %+v", name, d)
		}
	}
	if d := must(planned(a.state(), first, "development"))(t); d.ID != first {
		t.Errorf("%+v", d)
	}
	*env = active
	prototest.Has(t, a.plan(t, &pb.PlanDeploymentRequest{Environment: "development"}), `plan { environment: "development" from_commit: %q to_commit: %[1]q }`, admintest.Commit("second"))
}
