package admin

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func ids(deployments []*pb.Deployment) []string {
	var found []string
	for _, d := range deployments {
		found = append(found, d.GetId())
	}
	return found
}

func TestListDeploymentsPagesTheNewestFirst(t *testing.T) {
	a := serve(t)
	var want []string
	for i := range 7 {
		want = append(want, a.node.Create([]string{"production", "development"}[i%2], fmt.Sprint("layer", i)))
	}
	slices.Reverse(want)
	var got []string
	token := ""
	pages := 0
	for {
		page, err := a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{PageSize: 3, PageToken: token})
		if err != nil {
			t.Fatal(err)
		}
		if page.GetAppliedIndex() != a.node.Store().State().Index() {
			t.Errorf("applied index %d", page.GetAppliedIndex())
		}
		got = append(got, ids(page.GetDeployments())...)
		pages++
		token = page.GetNextPageToken()
		if token == "" {
			break
		}
	}
	if !slices.Equal(got, want) || pages != 3 {
		t.Errorf("got %v in %d pages, want %v", got, pages, want)
	}
	one, err := a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{Environment: "development"})
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range one.GetDeployments() {
		if d.GetEnvironment() != "development" {
			t.Errorf("%s is of %s", d.GetId(), d.GetEnvironment())
		}
	}
}

func TestPageTokensBelongToTheirList(t *testing.T) {
	a := serve(t)
	a.node.Create("production", "one")
	a.node.Create("production", "two")
	page, err := a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{PageSize: 1})
	if err != nil {
		t.Fatal(err)
	}
	for name, request := range map[string]*pb.ListDeploymentsRequest{
		"another list": {PageToken: page.GetNextPageToken(), Environment: "production"},
		"garbage":      {PageToken: "???"},
		"truncated":    {PageToken: page.GetNextPageToken()[:5]},
	} {
		_, err := a.deployments.ListDeployments(t.Context(), request)
		if got := wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST"); !slices.Equal(got.fields, []string{"page_token"}) {
			t.Errorf("%s: fields %v", name, got.fields)
		}
	}
}

func TestADeploymentThatIsNotThereSuggestsTheNearest(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	for _, requested := range []string{id[:len(id)-1], strings.Replace(id, "production", "prodction", 1), strings.ToUpper(id)} {
		_, err := a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: requested})
		got := wantCode(t, err, codes.NotFound, "UNKNOWN_DEPLOYMENT")
		if got.metadata["nearest"] != id || !strings.Contains(got.message, id) {
			t.Errorf("%s: %s %v", requested, got.message, got.metadata)
		}
	}
	_, err := a.deployments.ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: "nonsense"})
	if got := wantCode(t, err, codes.NotFound, "UNKNOWN_DEPLOYMENT"); got.metadata["nearest"] != "" || got.metadata["outcome"] != "not_executed" {
		t.Errorf("metadata %v", got.metadata)
	}
	_, err = a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{Environment: "prod"})
	if got := wantCode(t, err, codes.NotFound, "UNKNOWN_ENVIRONMENT"); got.metadata["nearest"] != "production" {
		t.Errorf("metadata %v", got.metadata)
	}
}

func TestADeploymentIsShownAsItIs(t *testing.T) {
	a := serve(t)
	id := a.node.Deploy("roads")
	response, err := a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: id})
	if err != nil {
		t.Fatal(err)
	}
	d := response.GetDeployment()
	if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED || d.GetHealth() != pb.Health_HEALTH_HEALTHY ||
		d.GetSyncStatus() != pb.SyncStatus_SYNC_STATUS_SYNCED || d.GetRisk() != pb.RiskLevel_RISK_LEVEL_LOW {
		t.Errorf("%v %v %v %v", d.GetState(), d.GetHealth(), d.GetSyncStatus(), d.GetRisk())
	}
	if d.GetCommit() != admintest.Commit("roads") || d.GetAuthor() != "Ada" || d.GetMessage() != "add roads" || d.GetActivationIndex() != 1 || d.GetAttempts() != 1 {
		t.Errorf("%v", d)
	}
	if !slices.Equal(d.GetContributors(), []string{"Ada <ada@example.com> (author)"}) || d.GetPolicyDigest() == "" {
		t.Errorf("contributors %v, policy %q", d.GetContributors(), d.GetPolicyDigest())
	}
	var states []string
	for _, line := range d.GetStateHistory() {
		states = append(states, strings.TrimPrefix(line.GetTo().String(), "DEPLOYMENT_STATE_"))
		if line.GetAt().AsTime().Before(epoch) {
			t.Errorf("a line of %v", line.GetAt().AsTime())
		}
	}
	if states[0] != "PENDING" || states[len(states)-1] != "COMPLETED" || !slices.Contains(states, "APPLYING") {
		t.Errorf("history %v", states)
	}
	if len(d.GetNodes()) != 1 || d.GetNodes()[0].GetServedIndex() != 1 {
		t.Errorf("nodes %v", d.GetNodes())
	}
}

func TestNodesOfADeploymentUnderWay(t *testing.T) {
	a := serve(t)
	id := a.node.Create("development", "roads")
	a.node.Stage("development", id)
	response, err := a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: id})
	if err != nil {
		t.Fatal(err)
	}
	n := response.GetDeployment().GetNodes()[0]
	if !n.GetParticipant() || !n.GetStaged() || n.GetVerified() || n.GetRejected() || n.GetUnavailable() {
		t.Errorf("%v", n)
	}
	if phase := response.GetDeployment().GetPhase(); phase != pb.DeploymentPhase_DEPLOYMENT_PHASE_ACTIVATING {
		t.Errorf("phase %v", phase)
	}
}

func TestPlans(t *testing.T) {
	a := serve(t)
	_, err := a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Environment: "production"})
	wantCode(t, err, codes.NotFound, "NO_DEPLOYMENT")
	older := a.node.Create("production", "roads")
	newer := a.node.Create("production", "rivers")
	response, err := a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Environment: "production"})
	if err != nil {
		t.Fatal(err)
	}
	p := response.GetPlan()
	if response.GetDeployment().GetId() != newer || p.GetToCommit() != admintest.Commit("rivers") || p.GetEstimatedDurationSeconds() != 2 {
		t.Errorf("%v", response)
	}
	if len(p.GetAdded()) != 1 || p.GetAdded()[0].GetId() != "rivers" || p.GetAdded()[0].GetBreaking() {
		t.Errorf("added %v", p.GetAdded())
	}
	if m := p.GetModified(); len(m) != 1 || !m[0].GetBreaking() || !slices.Equal(m[0].GetReasons(), []string{"srid changed"}) {
		t.Errorf("modified %v", m)
	}
	if !slices.Equal(p.GetBreaking(), []string{"Layer cities: srid changed"}) {
		t.Errorf("breaking %v", p.GetBreaking())
	}
	_, err = a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Id: older, Environment: "development"})
	wantCode(t, err, codes.NotFound, "OTHER_ENVIRONMENT")
	if _, err = a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Id: older}); err != nil {
		t.Error(err)
	}
}

// A plan against another deployment needs both versions.
func TestPlansNeedBothVersions(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads")
	state := a.node.Store().State()
	retained := state.Deployment(id)
	gone := &fsm.Deployment{ID: "production-1", Environment: "production", Digest: "gone"}
	for name, pair := range map[string][2]*fsm.Deployment{"the new one": {gone, retained}, "the old one": {retained, gone}} {
		for range 200 { // they are looked at in no order
			err := planAgainst(&pb.PlanDeploymentResponse{}, state, pair[0], pair[1], nil)
			if p, ok := errors.AsType[*problem](err); !ok || p.reason != "no_content" || !strings.Contains(p.message, gone.ID) {
				t.Fatalf("without %s: %v", name, err)
			}
		}
	}
}

// What a promotion changes can be said only if both configurations are retained.
func TestPromotionsNeedBothVersions(t *testing.T) {
	a := serve(t)
	a.node.Create("development", `{"services": []}`)
	id := a.node.Create("production", `{"services": []}`)
	here := a.node.Store().State().Deployment(id)
	for name, digest := range map[string]string{"both": here.Digest, "one": "gone"} {
		d := *here
		d.Digest = digest
		_, err := promotion(a.node.Store().State(), &d, "development", func(_, _ *model.Model) []plans.LayerData { return nil })
		p, ok := errors.AsType[*problem](err)
		if missing := ok && p.reason == "no_content"; missing != (name == "one") {
			t.Errorf("with %s: %v", name, err)
		}
	}
}

func TestListDeploymentsFiltersByCommitAndState(t *testing.T) {
	a := serve(t)
	deployed := a.node.Deploy("roads")
	waiting := a.node.Create("production", "roads")
	other := a.node.Deploy("lakes")
	completed := []pb.DeploymentState{pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED}
	for name, test := range map[string]struct {
		request *pb.ListDeploymentsRequest
		want    []string
	}{
		"commit":       {&pb.ListDeploymentsRequest{Commit: admintest.Commit("roads")[:8]}, []string{waiting, deployed}},
		"state":        {&pb.ListDeploymentsRequest{States: completed}, []string{other, deployed}},
		"both":         {&pb.ListDeploymentsRequest{Commit: admintest.Commit("roads"), States: completed, PageSize: 1}, []string{deployed}},
		"other commit": {&pb.ListDeploymentsRequest{Commit: admintest.Commit("parks")}, nil},
	} {
		var got []string
		for _, d := range must(a.deployments.ListDeployments(t.Context(), test.request))(t).GetDeployments() {
			got = append(got, d.GetId())
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
	_, err := a.deployments.ListDeployments(t.Context(), &pb.ListDeploymentsRequest{Commit: "main"})
	wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST")
}
