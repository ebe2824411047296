package attention

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/timestamppb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func wantOneEntry(t *testing.T, e *pb.Environment, code, message string, informational bool) {
	t.Helper()
	got := environmentEntries(Cluster{Environments: []Environment{{Environment: e}}})
	if len(got) != 1 || got[0].GetCode() != code || got[0].GetMessage() != message || got[0].GetInformational() != informational {
		t.Errorf("got %v, want %s: %q, informational: %t", got, code, message, informational)
	}
}

func TestDecisionIsNoFailure(t *testing.T) {
	for _, reason := range []string{"rejected", "cancelled"} {
		e := &pb.Environment{
			Name: "a", LatestCommit: "1111111", LatestDigest: "d",
			Holds: []*pb.Hold{{Commit: "1111111", Digest: "d", Reason: reason}},
			CurrentDeployment: &pb.Deployment{
				Id: "a-1", Commit: "1111111", State: pb.DeploymentState_DEPLOYMENT_STATE_FAILED,
				ReasonCode: reason, ErrorMessage: reason + " by ada: no",
			},
		}
		wantOneEntry(t, e, "deployment_"+reason, "the newest commit 1111111 was "+reason+" by ada: no", false)

		e.LatestCommit = "2222222"
		want := "the newest commit 2222222 has the same files as 1111111, which was " + reason + " by ada: no"
		wantOneEntry(t, e, "deployment_"+reason, want, false)

		e.LatestDigest = "reverted"
		if got := environmentEntries(Cluster{Environments: []Environment{{Environment: e}}}); len(got) > 0 {
			t.Errorf("after a revert: %v", got)
		}
	}
}

func TestGateNeedsNoAttentionAfterACorrection(t *testing.T) {
	for name, test := range map[string]struct {
		gate *pb.GateStatus
		code string
	}{
		"corrected":         {&pb.GateStatus{Replaced: []string{"wards"}, TrialEndsAt: timestamppb.Now()}, "change_replaced"},
		"the trial stopped": {&pb.GateStatus{Replaced: []string{"wards"}}, "gate_closed"},
		"not replaced":      {&pb.GateStatus{TrialEndsAt: timestamppb.Now()}, "gate_closed"},
	} {
		t.Run(name, func(t *testing.T) {
			d := &pb.Deployment{Id: "a-1", WaitingCode: "gate_closed", WaitingFor: "waits for b", Gate: test.gate}
			e := &pb.Environment{Name: "a", Waiting: []*pb.Deployment{d}}
			wantOneEntry(t, e, test.code, "a-1 waits for b", test.code == "change_replaced")
		})
	}
}

func TestRefusalGivesOneEntry(t *testing.T) {
	hold := func(layer string) *pb.LayerHold {
		return &pb.LayerHold{Layer: layer, Reason: "rolled_back", DeploymentId: "a-1", Actor: "ada", Message: "wrong", Since: timestamppb.Now()}
	}
	e := &pb.Environment{
		Name: "a", LatestCommit: "1111111", LatestDigest: "d",
		Holds:             []*pb.Hold{{Commit: "1111111", Digest: "d", Reason: "rolled_back", DeploymentId: "a-1"}},
		LayerHolds:        []*pb.LayerHold{hold("parks"), hold("wells")},
		CurrentDeployment: &pb.Deployment{Id: "a-1", Commit: "1111111", State: pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK},
	}
	for _, digest := range []string{"d", "another layer has changed too"} {
		e.LatestDigest = digest
		got := environmentEntries(Cluster{Environments: []Environment{{Environment: e}}})
		if len(got) != 1 || !strings.Contains(got[0].GetMessage(), "parks") || !strings.Contains(got[0].GetMessage(), "wells") {
			t.Errorf("%s: got %v, want one entry that names both layers", digest, got)
		}
		e.LatestCommit = "2222222"
	}
}
