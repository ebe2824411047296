package deploy

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestATimeoutSaysWhatDeploymentsWaitFor(t *testing.T) {
	got := waitingFor(&pb.Environment{Waiting: []*pb.Deployment{
		{Id: "first", State: pb.DeploymentState_DEPLOYMENT_STATE_PENDING, WaitingCode: "gate", WaitingFor: "waits for staging to serve it for 1h"},
		{Id: "second", State: pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL},
	}})
	if want := "; first waits for staging to serve it for 1h; second awaits approval"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
