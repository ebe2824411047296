package admin

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withWrongTitles returns an API whose development serves good titles, and the deployment that waits with two wrong ones.
func withWrongTitles(t *testing.T) (a *api, wrong string) {
	a = serve(t)
	a.node.CompareVersions()
	a.deploy(a.commit(t, admintest.Commit("1"), titled("Roads", "Cadastre")))
	return a, a.commit(t, admintest.Commit("2"), titled("Wrong", "Parcels"))
}

func (a *api) heldLayers() (layers []string) {
	for _, hold := range environmentMessage(a.state(), a.node.Environment("development"), nil).GetLayerHolds() {
		layers = append(layers, hold.GetLayer())
	}
	return layers
}

func TestRefusalIsNarrowedOnlyToLayersThatDiffer(t *testing.T) {
	for name, refuse := range map[string]func(a *api, id string, layers ...string) error{
		"cancel": func(a *api, id string, layers ...string) error {
			_, err := a.deployments.CancelDeployment(t.Context(), &pb.CancelDeploymentRequest{Id: id, Reason: "wrong", Layers: layers})
			return err
		},
		"rollback": func(a *api, id string, layers ...string) error {
			if a.state().Deployment(id).State.Waiting() {
				a.deploy(id)
			}
			request := &pb.RollbackDeploymentRequest{Environment: "development", Reason: "wrong", Layers: layers}
			_, err := a.deployments.RollbackDeployment(t.Context(), request)
			if err == nil {
				a.deploy("")
			}
			return err
		},
	} {
		a, wrong := withWrongTitles(t)
		err := refuse(a, wrong, "roads", "raods")
		wantCode(t, err, codes.FailedPrecondition, "LAYER_UNCHANGED")
		if !strings.Contains(err.Error(), "does not touch raods; it changes cadastre, roads") {
			t.Errorf("%s: %v", name, err)
		}
		if err := refuse(a, wrong, "Roads"); err != nil || !slices.Equal(a.heldLayers(), []string{"roads"}) {
			t.Errorf("%s: %q are on hold: %v", name, a.heldLayers(), err)
		}
	}
}

// I39
func TestHeldDeploymentNeedsItsKey(t *testing.T) {
	a, wrong := withWrongTitles(t)
	must(a.deployments.CancelDeployment(t.Context(), &pb.CancelDeploymentRequest{Id: wrong, Reason: "wrong\nOn hold: nothing", Actor: "ann"}))(t)
	fix := a.commit(t, admintest.Commit("3"), titled("Streets", "Cadastre"))
	plan := a.plan(t, &pb.PlanDeploymentRequest{Id: fix})
	sentence := "roads is on hold, because " + wrong + " was cancelled by ann: wrong On hold: nothing"
	review := plan.GetDeployment().GetReview()
	if len(review) != 1 || review[0].GetMessage() != sentence || !review[0].GetExplicit() || !slices.Contains(plan.GetPlan().GetWarnings(), sentence) {
		t.Fatalf("the review is %v, and the plan's warnings are %q", review, plan.GetPlan().GetWarnings())
	}
	request := &pb.ApproveDeploymentRequest{Id: fix, Approver: "bob"}
	_, err := a.deployments.ApproveDeployment(t.Context(), request)
	wantCode(t, err, codes.FailedPrecondition, "REASON_NOT_ACCEPTED")
	request.AcceptedKeys = []string{review[0].GetKey()}
	must(a.deployments.ApproveDeployment(t.Context(), request))(t)
	a.deploy(fix)
	if layers := a.heldLayers(); !slices.Equal(layers, []string{"cadastre"}) {
		t.Errorf("after the fix, %q are on hold", layers)
	}
	ended := must(a.environments.EndHold(t.Context(), &pb.EndHoldRequest{Environment: "development", Layers: []string{"Cadastre"}, Reason: "fine"}))(t)
	if holds := ended.GetEnvironment().GetLayerHolds(); len(holds) > 0 {
		t.Errorf("the holds are %v", holds)
	}
}

func TestOverriddenRetryNeedsTheKeysOfItsAttempt(t *testing.T) {
	a, wrong := withWrongTitles(t)
	must(a.deployments.CancelDeployment(t.Context(), &pb.CancelDeploymentRequest{Id: wrong, Reason: "wrong"}))(t)
	request := &pb.RetryDeploymentRequest{Id: wrong, Override: true, Reason: "it was right"}
	_, err := a.deployments.RetryDeployment(t.Context(), request)
	wantCode(t, err, codes.FailedPrecondition, "REASON_NOT_ACCEPTED")
	for _, reason := range must(a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: wrong}))(t).GetDeployment().GetReview() {
		request.AcceptedKeys = append(request.AcceptedKeys, reason.GetKey())
	}
	if d := must(a.deployments.RetryDeployment(t.Context(), request))(t).GetDeployment(); d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_PENDING {
		t.Errorf("the retry is %s: %v", d.GetState(), d.GetReview())
	}
}

// I21
func TestRevertedCommitHasFailed(t *testing.T) {
	a := serve(t)
	a.node.CompareVersions()
	first := a.commitTo(t, "production", admintest.Commit("good"), inProduction(titled("Roads", "Cadastre")))
	must(a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: first, Approver: "bob"}))(t)
	a.node.Stage("production", first)
	a.node.Finish("production")
	wrong := a.commitTo(t, "production", admintest.Commit("wrong"), inProduction(titled("Wrong", "Cadastre")))
	must(a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: wrong, Approver: "bob"}))(t)
	id := a.commitTo(t, "production", admintest.Commit("revert"), inProduction(titled("Roads", "Parcels")))
	revert := a.state().Deployment(id)
	finding := &pb.PollFinding{Environment: "production", Commit: revert.Commit, Digest: revert.Digest}
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: "main", Head: revert.Commit, Findings: []*pb.PollFinding{finding}}}})
	a.wantCommit(t, "production", "wrong", "FAILED reverted")
}

func inProduction(files map[string]string) map[string]string {
	moved := map[string]string{}
	for path, text := range files {
		moved[strings.Replace(path, "/development/", "/production/", 1)] = text
	}
	return moved
}

func TestFormat13RefusesWhatNeedsReviews(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	_, err := a.deployments.RejectDeployment(t.Context(), &pb.RejectDeploymentRequest{Id: id, Reason: "wrong", Layers: []string{"roads"}})
	wantCode(t, err, codes.FailedPrecondition, "UPGRADE_UNFINISHED")
	_, err = a.environments.EndHold(t.Context(), &pb.EndHoldRequest{Environment: "production", Layers: []string{"roads"}, Reason: "fine"})
	wantCode(t, err, codes.FailedPrecondition, "UPGRADE_UNFINISHED")
}
