package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func failCheck(data *plans.LayerData) {
	data.Problems = []model.Problem{{Code: model.CodeCheckFailed, Severity: model.Error, Message: "cannot be evaluated"}}
}

func TestKilledImportIsNoVerdictOnTheCommit(t *testing.T) {
	r := newPipelineRig(t, environment("prod"))
	r.alter = func(data *plans.LayerData) {
		failCheck(data)
		data.ImportError = dataset.ErrKilled
	}
	r.push("c1", "prod: roads")
	r.runAll()
	if env := r.env(); env.CurrentID != "" || env.PollErrorCode != "import_failed" {
		t.Fatalf("while imports are killed: %+v", env)
	}
	r.alter = nil
	r.poll()
	r.runAll()
	if env := r.env(); len(env.Waiting) != 1 || env.PollErrorCode != "" {
		t.Errorf("afterwards: %+v", env)
	}
}

func TestLiftingAHoldEvaluatesChecksAgain(t *testing.T) {
	r := newPipelineRig(t, environment("prod"))
	sync := func(liftHold bool) fsm.DeploymentState {
		r.apply(&pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "prod", LiftHold: liftHold}}})
		r.settle()
		r.poll()
		r.runAll()
		return r.State().Deployment(r.env().CurrentID).State
	}
	r.alter = failCheck
	r.commits["c1"] = map[string][]string{"prod": {"roads"}}
	r.branch = []string{"c1"}
	if sync(false) != fsm.Failed || sync(true) != fsm.Failed || r.env().PollDone != 2 {
		t.Fatalf("with a check that fails: %+v", r.env())
	}
	r.alter = nil
	plain := sync(false)
	lifted := sync(true)
	if plain != fsm.Failed || lifted != fsm.AwaitingApproval {
		t.Errorf("%v after a sync, and %v after lifting the hold", plain, lifted)
	}
	r.expectLog("import roads", "import roads", "import roads")
}
