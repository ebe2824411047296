package admin

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// titled returns the configuration of development with the titles of its two layers.
func titled(roads, cadastre string) map[string]string {
	all := files(roads, "roads.geojson")
	all["environments/development/metadata.json"] = strings.Replace(all["environments/development/metadata.json"], `"Cadastre"`, `"`+cadastre+`"`, 1)
	return all
}

func (a *api) rollBack(to string) {
	a.node.Call(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "development", ToDeploymentId: to, Reason: "wrong"}}})
	a.deploy("")
}

// I18
func TestPlanIsStaleAfterARollback(t *testing.T) {
	a := serve(t)
	good := a.commit(t, admintest.Commit("1"), titled("Roads", "Cadastre"))
	a.deploy(good)
	faulty := a.commit(t, admintest.Commit("2"), titled("Wrong", "Cadastre"))
	a.deploy(faulty)
	waiting := a.commit(t, admintest.Commit("3"), titled("Wrong", "Parcels"))
	if before := a.plan(t, &pb.PlanDeploymentRequest{Id: waiting}); len(before.GetPlan().GetWarnings()) > 0 || before.GetDeployment().GetPlanStale() {
		t.Errorf("before the rollback: %v", before)
	}
	a.rollBack(good)
	want := []string{"this plan is out of date, because another version became active or a layer was put on hold: it is being computed again"}
	if after := a.plan(t, &pb.PlanDeploymentRequest{Id: waiting}); !slices.Equal(after.GetPlan().GetWarnings(), want) || !after.GetDeployment().GetPlanStale() {
		t.Errorf("after the rollback: %v", after)
	}
	if warnings := a.plan(t, &pb.PlanDeploymentRequest{Id: faulty}).GetPlan().GetWarnings(); len(warnings) > 0 {
		t.Errorf("a finished deployment has the warnings %q", warnings)
	}
}

// I39
func TestCancellingNamesDeploymentsOfTheSameLayer(t *testing.T) {
	for roads, same := range map[string]bool{"Wrong": true, "Roads": false} {
		a := serve(t)
		a.node.CompareVersions()
		a.deploy(a.commit(t, admintest.Commit("1"), titled("Roads", "Cadastre")))
		first := a.commit(t, admintest.Commit("2"), titled("Wrong", "Cadastre"))
		a.node.Stage("development", first)
		second := a.commit(t, admintest.Commit("3"), titled(roads, "Parcels"))
		response, err := a.deployments.CancelDeployment(t.Context(), &pb.CancelDeploymentRequest{Id: first, Reason: "wrong"})
		var want []string
		if same {
			want = []string{second + " waits with a change of the same layer, and now needs a new approval; to stop it: honua deployment cancel " + second + " --reason WHY"}
		}
		if err != nil || !slices.Equal(response.GetWarnings(), want) {
			t.Errorf("with the title %s: %q, %v", roads, response.GetWarnings(), err)
		}
		holds := environmentMessage(a.state(), a.node.Environment("development"), planning.NewVersions(nil)).GetLayerHolds()
		if len(holds) != 1 || holds[0].GetLayer() != "roads" || holds[0].GetDeploymentId() != first || holds[0].GetMessage() != "wrong" {
			t.Errorf("the holds are %v", holds)
		}
	}
}

func TestGateShowsItsEvidence(t *testing.T) {
	a := serve(t)
	a.node.Gate("main", time.Hour)
	id := a.node.Push("new")
	d := a.state().Deployment(id)
	d.State = fsm.AwaitingApproval
	d.AskedAgain = "the plan changed"
	d.Evidence = &fsm.Evidence{Tried: []string{"a"}, Untried: []string{"b"}, Rejected: []string{"c"}, Replaced: []fsm.Replacement{{Name: "d", By: "c1"}, {Name: "e", By: "c1"}, {Name: "f"}, {Name: "g", By: "c2"}}}
	m := deploymentMessage(a.state(), d)
	prototest.Has(t, m, `plan_id: %q asked_again: "the plan changed" gate { environment: "development" tried: "a" untried: "b" rejected: "c" replaced: ["d", "e", "f", "g"] replaced_by: ["c1", "c2"] }`, d.PlanID())
	if message := m.GetGate().GetWaitingFor(); !strings.HasPrefix(message, "waits for development, which refused or rolled back this version of c: revert that change in Git, or commit a correction") {
		t.Error(message)
	}
}
