package stories

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// says checks the exit code of a command, and that it prints some texts.
func says(t *testing.T, r harness.Result, code int, texts ...string) {
	t.Helper()
	r.Expect(t, code)
	for _, text := range texts {
		if !strings.Contains(r.Out+r.Err, text) {
			t.Fatalf("%q does not say %q:\n%s%s", r.Args, text, r.Out, r.Err)
		}
	}
}

// pushed commits a change, and returns its deployment in production.
func (s *story) pushed(change func(layers map[string]*layer)) *pb.Deployment {
	s.t.Helper()
	c := s.configs[s.head].clone()
	change(c.Layers)
	s.commit(c, "change")
	s.poll()
	waiting := s.await(production, false).GetWaiting()
	return waiting[len(waiting)-1]
}

func titled(id, title string) func(map[string]*layer) {
	return func(layers map[string]*layer) { layers[id].Title = title }
}

// A title waits while the removal of a layer is rolled back. It is then a removal too (I18).
func TestDecisionsAtTheCommandLine(t *testing.T) {
	t.Parallel()
	s := newStory(t, 1, harness.Options{Nodes: 1})
	s.begin(policy{Always: true, Approvers: 1})
	deployment := func(verb string, args ...string) harness.Result {
		return s.CLI(append([]string{"deployment", verb, "-e", production}, args...)...)
	}
	says(t, deployment("show"), 1, "no deployment waits")
	overtaken := s.pushed(titled("roads", "Streets"))
	removal := s.pushed(func(layers map[string]*layer) { delete(layers, "wells") })
	s.approve()
	s.release()
	wait := []string{"environment", "wait", production, "--commit", overtaken.GetCommit()}
	says(t, s.CLI(wait...), 0, removal.GetCommit()[:7]+", which includes "+overtaken.GetCommit()[:7])

	title := s.pushed(titled("roads", "Ways"))
	says(t, deployment("approve", "--approver", "ana"), 1, "--commit or --plan", title.GetPlanId())
	says(t, deployment("approve", "--approver", "ana", "--commit", removal.GetCommit()), 1, "look again")
	says(t, deployment("plan", "-o", "json"), 0, `"planId": "`+title.GetPlanId())
	says(t, deployment("approve", "--approver", "ana", "--plan", title.GetPlanId()), 0, "Pending")
	says(t, deployment("rollback"), 1, "reason")
	says(t, deployment("rollback", "--dry-run"), 0, "Added:\n  - Layer: wells")
	s.rollBack(production)
	says(t, deployment("rollback", "--dry-run"), 1, "no earlier completed deployment")
	says(t, deployment("rollback", "--dry-run", "--to", removal.GetId()), 0, "was rolled back itself")
	says(t, s.CLI(append(wait, "--timeout", "1s")...), 3)
	says(t, deployment("show"), 0, title.GetId(), "AwaitingApproval", "High", "wells: the layer is removed", "is on hold, because")
	says(t, s.CLI("environment", "sync", production), 0, "awaits approval")
	says(t, s.CLI("deployment", "approve", title.GetId(), "--approver", "ana", "--plan", title.GetPlanId()), 1, "look again")
	approve := []string{"--approver", "ana", "--commit", title.GetCommit()[:7]}
	says(t, deployment("approve", approve...), 1, "a person has to accept")
	says(t, deployment("approve", append(approve, "--accept", s.ExplicitKeys(title.GetId())[0])...), 0, "Pending")

	newer := s.pushed(titled("roads", "Paths"))
	says(t, deployment("show"), 1, "several", title.GetId(), newer.GetId())
	says(t, s.CLI("deployment", "cancel", title.GetId(), "--reason", "wrong"), 0, newer.GetId()+" waits with a change of the same layer, and now needs a new approval;")
	says(t, deployment("reject", "--reason", "wrong"), 0, newer.GetId()+": Rejected by ")
}

// I5, I18: an approval stays valid when the new plan only adds the removal of a layer that was deployed in the meantime.
func TestNarrowingKeepsAnApproval(t *testing.T) {
	t.Parallel()
	s := newStory(t, 1, harness.Options{Nodes: 1})
	s.healthyFor = "01:00:00" // the gate keeps the newer deployment from superseding the older one
	s.begin(policy{Always: true, Gate: true, Approvers: 1})
	addition := s.pushed(func(layers map[string]*layer) { layers["parks"] = s.newLayer() })
	s.approve()
	revert := s.pushed(func(layers map[string]*layer) {
		delete(layers, "parks")
		layers["roads"].Title = "Streets"
	})
	s.approve()
	says(t, s.Accept(addition.GetId(), "--override", "--reason", "urgent"), 0, "Completed")
	s.settle()
	shown := s.plan(&pb.PlanDeploymentRequest{Id: revert.GetId()})
	if d := shown.GetDeployment(); d.GetState() != pending || len(d.GetApprovals()) != 1 || !promised(shown.GetPlan())["parks: removed"] {
		t.Fatalf("want a pending deployment with one approval that removes parks, got %v", shown)
	}
	says(t, s.CLI("deployment", "approve", revert.GetId(), "--override", "--reason", "the hour is over"), 0, "Completed")
	s.settle()
	if served := s.checked[production].GetCommit(); served != revert.GetCommit() {
		t.Errorf("production serves %.7s, want %.7s", served, revert.GetCommit())
	}
}

// I7: a layer that is broken in both versions does not stop a rollback. One that the rollback would break does.
func TestRollbackDuringAnUnrelatedOutage(t *testing.T) {
	t.Parallel()
	const name = "development"
	c := harness.Start(t, harness.Options{Nodes: 1})
	first := c.AwaitSettled(name)
	second := c.AwaitServed(name, c.Repo.AddLayer(name, "leak"))
	c.AwaitSettled(name) // the deployment is served before its verification, which needs the files
	c.StopReader("the node loses the layers' files")
	files, _ := filepath.Glob(filepath.Join(c.DataDirectory(), "*.geojson"))
	for _, file := range files {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	says(t, c.CLI("deployment", "rollback", "-e", name, "--reason", "leak"), 0, "Removed:\n  - Layer: leak", first.GetActiveDeploymentId()+": Completed")
	says(t, c.CLI("deployment", "rollback", "-e", name, "--reason", "again", "--to", second.GetActiveDeploymentId()), 1, `layer "leak"`)
}
