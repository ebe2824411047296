package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/filled"
)

func nothingIsLost(t *testing.T, differences []string) {
	t.Helper()
	for _, difference := range differences {
		t.Error(difference)
	}
}

// The record of a deployment has every field of the command that created it.
func TestRecordHasAllOfACommit(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	m := &pb.CreateDeployment{}
	filled.Message(m)
	known := l.creation("production", "c2", "c2")
	m.Environment = known.GetEnvironment()
	m.ExpectedSequence = known.GetExpectedSequence()
	m.IdStem = known.GetIdStem()
	m.Digest = l.upload("c2")
	m.PreviousCommit = l.env("production").DeployedCommit()
	// a commit without problems
	m.Problems = nil
	m.ReasonCode = ""
	m.OtherReviews = nil
	m.Review.Fence = []*pb.SequenceValue{{Environment: m.GetEnvironment(), Sequence: m.GetExpectedSequence()}}
	l.ownReviews = true
	id := l.ok(l.lead(m)).DeploymentID
	nothingIsLost(t, filled.Differences(m, l.deployment(id), filled.Names{
		"expected_sequence": filled.Other, "id_stem": filled.Other, "earlier_begins_ms": filled.Other, "feeds": filled.Other, "voters": filled.Other,
		"corrections": filled.Other, "deployment_id": filled.Other, "fence": filled.Other, "difference": filled.Other, "inherited_keys": filled.Other,
		"form": filled.Other, "other_reviews": filled.Other,
	}))
}

// The settings in effect have every field of the message, including those of the policies.
func TestSettingsAreWhole(t *testing.T) {
	value := &pb.SettingsValue{}
	filled.Message(value)
	nothingIsLost(t, filled.Differences(value, fsm.SettingsOf(value), filled.Names{"feeds": filled.Other}))
}

// The record of a node has everything that the node says about itself when it
// joins and when it reports.
func TestNodesAreWhole(t *testing.T) {
	l := newLab(t)
	names := filled.Names{"node_id": "ID", "activation_index": "Index", "faults": filled.Other}
	joined := &pb.RegisterNode{}
	filled.Message(joined)
	l.ok(l.lead(joined))
	nothingIsLost(t, filled.Differences(joined, l.state.Node(joined.GetNodeId()), names))
	reported := &pb.ObserveNode{}
	filled.Message(reported)
	reported.NodeId = joined.GetNodeId()
	reported.Incarnation = joined.GetIncarnation()
	reported.RaftAddress = "moved:1"
	l.ok(l.lead(reported))
	nothingIsLost(t, filled.Differences(reported, l.state.Node(joined.GetNodeId()), names))
	if !l.state.Node(joined.GetNodeId()).Voter {
		t.Error("a report took its vote away")
	}
}

func TestTokensAreWhole(t *testing.T) {
	l := withAllCommands(t)
	m := &pb.CreateTokenCommand{}
	filled.Message(m)
	m.Hash = tokenHash("secret")
	m.ExpiresAtMs = l.now + hour
	id := l.ok(l.submit("ann", m)).TokenID()
	nothingIsLost(t, filled.Differences(m, l.state.Token(id), filled.Names{"expires_at_ms": "Expires"}))
}

func TestImportedRecordsAreWhole(t *testing.T) {
	l := newLab(t)
	m := &pb.ImportedDeployment{}
	filled.Message(m)
	m.Id = "production-20231114-010000"
	m.Commit = oldCommit
	m.State = uint32(fsm.Failed)
	l.ok(l.submit("ann", importOf(m)))
	nothingIsLost(t, filled.Differences(m, l.deployment(m.GetId()), filled.Names{"completed_ms": "CompletedAt", "initiated_by": filled.Other}))
}
