package deploy

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestReplayedEventIsPrintedWithItsOwnTimeEvenIfItsDeploymentIsGone(t *testing.T) {
	at := time.Date(2026, 11, 21, 14, 30, 22, 0, time.UTC)
	event := &pb.AuditRecord{At: timestamppb.New(at), Object: "production-1", Action: "deployment.approve"}
	for _, d := range []*pb.Deployment{nil, {Id: "production-1", UpdatedAt: timestamppb.New(at.Add(time.Hour))}} {
		var out strings.Builder
		s := cli.NewSession(strings.NewReader(""), &out, &out, func(string) string { return "" })
		err := printEvent(s, &pb.WatchDeploymentsResponse{Event: event, Deployment: d})
		line := out.String()
		if err != nil || !strings.HasPrefix(line, "2026-11-21 14:30:22Z  production-1") || !strings.Contains(line, "deployment.approve") {
			t.Errorf("%q, %v", line, err)
		}
	}
}
