package devcluster

import (
	"context"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestDevReportsEachRiskyDeploymentWithoutApprovalOnce(t *testing.T) {
	active := func(index uint64, id string, risk pb.RiskLevel, approvers uint32) *pb.WatchEnvironmentsResponse {
		d := &pb.Deployment{Id: id, State: pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED, Risk: risk, RequiredApprovers: approvers}
		e := &pb.Environment{ActivationIndex: index, ActiveDeploymentId: id, CurrentDeployment: d}
		return &pb.WatchEnvironmentsResponse{Environment: e}
	}
	api := &fakeAPI{watched: []*pb.WatchEnvironmentsResponse{
		active(1, "ordinary", pb.RiskLevel_RISK_LEVEL_MEDIUM, 0),
		active(2, "broken", pb.RiskLevel_RISK_LEVEL_HIGH, 0),
		active(2, "broken", pb.RiskLevel_RISK_LEVEL_HIGH, 0),
		active(3, "approved", pb.RiskLevel_RISK_LEVEL_HIGH, 1),
		active(4, "last", pb.RiskLevel_RISK_LEVEL_CRITICAL, 0),
	}}
	for i, m := range api.watched {
		m.Index = uint64(i + 1)
	}
	var out lockedBuffer
	cluster := New(Layout{nodes: []Node{{grpc: api.serve(t)}}}, Config{Out: &out})
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- cluster.reportUnreviewed(ctx, "development") }()
	eventually(t, "the last report", func() bool { return strings.Contains(out.String(), "last went live with risk Critical") })
	stop()
	if err := wait.Receive(t, ended); err != nil {
		t.Error(err)
	}
	if said := out.String(); !strings.Contains(said, "broken went live") || strings.Count(said, brokenExport) != 2 {
		t.Errorf("want the reasons of broken and last, got\n%s", said)
	}
}
