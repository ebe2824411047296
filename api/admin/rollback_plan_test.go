package admin

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A rollback shows what it would change. It passes over a version that was rolled back, and warns if somebody names that one.
func TestPlanOfARollback(t *testing.T) {
	a := serve(t)
	a.node.Raise(fsm.FourthFormat)
	var ids []string
	for i, titles := range [][2]string{{"Roads", "Parcels"}, {"Roads", "Cadastre"}, {"Wrong", "Cadastre"}} {
		ids = append(ids, a.commit(t, admintest.Commit("123"[i:i+1]), titled(titles[0], titles[1])))
		a.deploy(ids[i])
	}
	a.rollBack(ids[1])
	for to, want := range map[string]struct{ target, layer, warning string }{
		"":     {ids[0], "cadastre", ""},
		ids[2]: {ids[2], "roads", ids[2] + " was rolled back itself: "},
	} {
		answer := a.plan(t, &pb.PlanDeploymentRequest{Environment: "development", Id: to, Rollback: true})
		plan, warnings := answer.GetPlan(), strings.Join(answer.GetPlan().GetWarnings(), "\n")
		if !answer.GetRollback() || answer.GetDeployment().GetId() != want.target || answer.GetAppliedIndex() != a.node.Store().State().Index() ||
			len(plan.GetModified()) != 1 || plan.GetModified()[0].GetId() != want.layer || !slices.Equal(plan.GetModified()[0].GetFields(), []string{"title"}) ||
			!strings.HasPrefix(warnings, want.warning) || (warnings == "") != (want.warning == "") {
			t.Errorf("to %q: %v", to, answer)
		}
	}
}
