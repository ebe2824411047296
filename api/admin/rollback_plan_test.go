package admin

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A rollback shows what it would change. It passes over a version that was rolled back, and warns if somebody names that one.
func TestPlanOfARollback(t *testing.T) {
	a := serve(t)
	var ids []string
	for i, titles := range [][2]string{{"Roads", "Parcels"}, {"Roads", "Cadastre"}, {"Wrong", "Cadastre"}} {
		ids = append(ids, a.commit(t, admintest.Commit("123"[i:i+1]), titled(titles[0], titles[1])))
		a.deploy(ids[i])
	}
	a.rollBack(ids[1])
	for to, want := range map[string]struct{ target, layer, warning string }{
		"":     {ids[0], "cadastre", "passes over " + ids[2] + ", because it was rolled back"},
		ids[2]: {ids[2], "roads", ids[2] + " was rolled back itself: "},
	} {
		response := a.plan(t, &pb.PlanDeploymentRequest{Environment: "development", Id: to, Rollback: true})
		plan := response.GetPlan()
		warnings := strings.Join(response.GetPlan().GetWarnings(), "\n")
		if !response.GetRollback() || response.GetDeployment().GetId() != want.target || response.GetAppliedIndex() != a.node.Store().State().Index() ||
			len(plan.GetModified()) != 1 || plan.GetModified()[0].GetId() != want.layer || !slices.Equal(plan.GetModified()[0].GetFields(), []string{"title"}) ||
			!strings.HasPrefix(warnings, want.warning) {
			t.Errorf("to %q: %v", to, response)
		}
	}
}

func TestRollbackDoesNotCallItsTargetBroken(t *testing.T) {
	a := serve(t, func(c *Config) {
		c.Compare = func(_ context.Context, _, after *model.Model, _ func(string) io.WriterTo) []plans.LayerData {
			layer, _ := after.Layer("roads")
			return []plans.LayerData{{Layer: &layer, Change: datachange.Summary{
				Compared: true, Before: new(100), After: new(100), Changed: 100, Replaced: 100,
				Signs: []datachange.Sign{{Code: model.SignMostMoved, Message: "shuffled"}, datachange.ContactDetails("phone")},
			}}}
		}
	})
	var ids []string
	for _, title := range []string{"Good", "Bad"} {
		id := a.commit(t, admintest.Commit(title), files(title, "a.geojson"))
		a.deploy(id)
		ids = append(ids, id)
	}
	check := func(request *pb.PlanDeploymentRequest, undoes bool, want string) {
		t.Helper()
		plan := a.plan(t, request).GetPlan()
		var codes []string
		for _, reason := range plan.GetReasons() {
			codes = append(codes, reason.GetCode())
		}
		slices.Sort(codes)
		if strings.Join(codes, " ") != want || strings.Contains(plan.GetModified()[0].GetData().GetSummary(), "undoes") != undoes {
			t.Errorf("%v: want %s, got %v", request, want, plan)
		}
	}
	const all = "contact-details most-moved most-replaced"
	check(&pb.PlanDeploymentRequest{Environment: "development", Rollback: true}, true, "contact-details")
	check(&pb.PlanDeploymentRequest{Id: ids[0], Against: ids[1]}, false, all)
	a.rollBack(ids[0])
	check(&pb.PlanDeploymentRequest{Environment: "development", Id: ids[1], Rollback: true}, false, all)
}
