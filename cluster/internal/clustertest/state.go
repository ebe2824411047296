// Package clustertest has the fixtures that the tests of package cluster and of its parts share.
package clustertest

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Settings returns valid shared settings and their digest.
func Settings() (*pb.SettingsValue, string) {
	policy := &pb.PolicyValue{ApprovalTimeoutMs: 1000, HealthCheckTimeoutMs: 1000, StagingTimeoutMs: 1000, MinimumRisk: pb.RiskValue_RISK_VALUE_HIGH}
	return &pb.SettingsValue{
		RepositoryUrl: "file:///nowhere", PollIntervalMs: 30000, HistoryLimit: 200,
		MaxFileBytes: 1 << 20, MaxBundleBytes: 1 << 22, MaxFiles: 100, FetchTimeoutMs: 60000, FetchMemoryBytes: 1 << 28,
		Environments: []*pb.EnvironmentValue{{Name: "development", Branch: "main", Policy: policy}},
	}, "digest"
}

// Entry returns a command as a log entry of term 1.
func Entry(t *testing.T, index uint64, payload *pb.Payload) *raft.Log {
	t.Helper()
	data, err := fsm.Encode(fsm.Header{Term: 1, ProposedAt: int64(index), Proposer: "a"}, payload)
	if err != nil {
		t.Fatal(err)
	}
	log := storage.Seal(data)
	log.Index = index
	log.Term = 1
	return &log
}

// Poll returns a command that everybody may propose, and that always changes the state.
func Poll() *pb.Payload {
	return &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "development"}}}
}

// Init returns the first command of a cluster.
func Init() *pb.Payload {
	settings, digest := Settings()
	return &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
		ClusterId: "id", ClusterName: "test", Settings: settings, SettingsDigest: digest,
	}}}
}

// NewStore returns the store of a cluster that has only applied Init.
func NewStore(t *testing.T) *fsm.Store {
	t.Helper()
	store := fsm.NewStore(fsm.New())
	Apply(t, store, Init())
	return store
}

// Apply applies a command, which must succeed.
func Apply(t *testing.T, store *fsm.Store, payload *pb.Payload) {
	t.Helper()
	log := Entry(t, store.State().Index()+1, payload)
	state, result, err := fsm.Apply(store.State(), fsm.Entry{Index: log.Index, Term: log.Term, Data: log.Data})
	if err != nil || result.Err() != nil {
		t.Fatal(err, result.Err())
	}
	store.Replace(state)
}
