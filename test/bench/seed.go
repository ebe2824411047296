package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// seed creates the state of a cluster with a long history. It applies the commands that would have led to the state,
// and writes it as a snapshot into the data directories of a cluster that was never started.
type seed struct {
	environments, deployments int
	// versions is the number of versions that each environment alternates between. versionBytes is the compressed size of
	// each.
	versions, versionBytes int
	// missing is a folder that does not exist, as the repository.
	missing string
	// lagging leaves the last node with the state of the new cluster, so that it has to catch up from a snapshot.
	lagging bool
	// snapshot is a file with the state.
	snapshot string

	state *fsm.State
	now   int64
	nodes []*harness.Node
}

// seedTerm is the term of all entries.
const seedTerm = 1

func (s *seed) plant(b *bench) (*running, error) {
	var names []string
	for i := range s.environments {
		names = append(names, environmentName(i))
	}
	cluster := b.newCluster(clusterSpec{
		repository: "file://" + s.missing, environments: names, pollSeconds: neverSeconds, historyLimit: s.deployments,
	})
	s.nodes = cluster.Nodes
	s.state = fsm.New()
	s.now = time.Now().Add(-24 * time.Hour).UnixMilli()
	if err := s.found(names); err != nil {
		return nil, err
	}
	current := s.nodes
	if s.lagging {
		last := len(s.nodes) - 1
		current = s.nodes[:last]
		if err := s.install(s.nodes[last]); err != nil {
			return nil, err
		}
	}
	for _, name := range names {
		if err := s.live(name); err != nil {
			return nil, err
		}
	}
	s.snapshot = filepath.Join(cluster.Dir, "state")
	if _, err := writeSnapshot(s.snapshot, s.state); err != nil {
		return nil, err
	}
	for _, n := range current {
		if err := s.install(n); err != nil {
			return nil, err
		}
	}
	return cluster, nil
}

// do applies a command as the leader would.
func (s *seed) do(payload *pb.Payload) (fsm.Result, error) {
	s.now++
	data, err := fsm.Encode(fsm.Header{Proposer: s.nodes[0].ID, Term: seedTerm, ProposedAt: s.now}, reviewtest.Complete(s.state, payload))
	if err != nil {
		return fsm.Result{}, err
	}
	next, result, err := fsm.Apply(s.state, fsm.Entry{Index: s.state.Index() + 1, Term: seedTerm, Data: data})
	if err != nil {
		return fsm.Result{}, err
	}
	s.state = next
	return result, result.Err()
}

// found applies the commands that found the cluster and register its nodes.
func (s *seed) found(names []string) error {
	settings := &pb.SettingsValue{
		RepositoryUrl: "file://" + s.missing, PollIntervalMs: neverSeconds * 1000, HistoryLimit: uint32(s.deployments),
		MaxFileBytes: 32 << 20, MaxBundleBytes: 64 << 20, MaxFiles: 10_000, FetchTimeoutMs: 120_000, FetchMemoryBytes: 1 << 30,
	}
	policy := &pb.PolicyValue{
		AutoRollback: true, MinimumApprovers: 1, MinimumRisk: pb.RiskValue_RISK_VALUE_CRITICAL, ApprovalTimeoutMs: 3_600_000,
		HealthCheckTimeoutMs: 60_000, StagingTimeoutMs: 60_000,
	}
	for _, name := range names {
		settings.Environments = append(settings.Environments, &pb.EnvironmentValue{Name: name, Branch: "main", Policy: policy})
	}
	_, err := s.do(&pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
		ClusterId: "benchmark", ClusterName: harness.ClusterName, Settings: settings, SettingsDigest: "seed",
	}}})
	for _, n := range s.nodes {
		if err != nil {
			return err
		}
		_, err = s.do(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{
			NodeId: n.ID, Incarnation: n.ID, RaftAddress: n.Raft, GrpcAddress: n.GRPC, HttpAddress: n.HTTP, GossipAddress: n.Gossip, Voter: true,
		}}})
	}
	return err
}

// live applies all deployments of one environment.
func (s *seed) live(name string) error {
	var digests []string
	for n := range s.versions {
		digest, err := s.upload(name, n)
		if err != nil {
			return err
		}
		digests = append(digests, digest)
		if err := s.deploy(name, n, digest); err != nil {
			return err
		}
	}
	for n := s.versions; n < s.deployments; n++ {
		if err := s.deploy(name, n, digests[n%s.versions]); err != nil {
			return err
		}
	}
	return nil
}

// upload adds a version with a small catalog, and with a large file that no one reads and that cannot be compressed.
func (s *seed) upload(name string, n int) (string, error) {
	noise := make([]byte, s.versionBytes*3/4)
	random := rand.NewChaCha8(sha256.Sum256(fmt.Append(nil, name, n)))
	_, _ = random.Read(noise) // never fails
	folder := "environments/" + name + "/"
	encoded, digest, err := planning.EncodeVersion(planning.StoredVersion{Files: []parser.File{
		{Path: folder + "appsettings.json", Content: fmt.Appendf(nil, `{"Note": "%x"}`, noise)},
		{Path: folder + "datasources.json", Content: []byte(`{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"cities.geojson"}]}`)},
		{Path: folder + "metadata.json", Content: fmt.Appendf(nil, `{"services":[{"id":"s","title":"S","layers":[`+layerText+`]}]}`, fmt.Sprintf("layer-%d", n))},
	}})
	if err != nil {
		return "", err
	}
	_, err = s.do(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	return digest, err
}

// deploy applies all commands of one deployment.
func (s *seed) deploy(name string, n int, digest string) error {
	commit := fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, name, "/", n)))[:40]
	voters, answers, participants := s.members()
	sequence := func() uint64 { return s.state.Environment(name).Sequence }
	operation := func() uint64 { return s.state.Environment(name).Operation.ID }
	created, err := s.do(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: name, ExpectedSequence: sequence(), IdStem: name + "-" + time.UnixMilli(s.now).UTC().Format("20060102-150405"),
		Commit: commit, Digest: digest, Branch: "main", Author: "Ada Lovelace", AuthorEmail: "ada@example.com",
		Message: "Add the roads of the north\n\nAs agreed with the survey.", CommittedAtMs: s.now, ChangedFiles: 2, RelevantFiles: 1,
		Contributors: []*pb.ContributorValue{{Name: "Ada Lovelace", Email: "ada@example.com", Role: "author"}},
		Risk:         pb.RiskValue_RISK_VALUE_LOW, Plan: make([]byte, 400), EstimatedMs: 100, Services: 1,
	}}})
	steps := []func() *pb.Payload{
		func() *pb.Payload {
			return &pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
				Environment: name, ExpectedSequence: sequence(), DeploymentId: created.DeploymentID, Participants: participants, Voters: voters,
			}}}
		},
		func() *pb.Payload {
			return &pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{
				Environment: name, ExpectedSequence: sequence(), Operation: operation(), Answers: answers, Services: 1,
			}}}
		},
		func() *pb.Payload {
			return &pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
				Environment: name, ExpectedSequence: sequence(), Operation: operation(), Voters: voters,
			}}}
		},
		func() *pb.Payload {
			return &pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
				Environment: name, ExpectedSequence: sequence(), Operation: operation(), Answers: answers,
			}}}
		},
	}
	for _, step := range steps {
		if err != nil {
			return fmt.Errorf("deployment %d of %s: %w", n, name, err)
		}
		_, err = s.do(step())
	}
	return err
}

func (s *seed) members() (voters []string, answers []*pb.AnswerValue, participants []*pb.ParticipantValue) {
	for _, n := range s.nodes {
		voters = append(voters, n.ID)
		answers = append(answers, &pb.AnswerValue{NodeId: n.ID, Incarnation: n.ID, Accepted: true})
		participants = append(participants, &pb.ParticipantValue{NodeId: n.ID, Incarnation: n.ID})
	}
	return voters, answers, participants
}

// install writes the files of a node that has taken part in the history.
func (s *seed) install(n *harness.Node) error {
	dir := clusterDirectory(n)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	identity, err := json.Marshal(map[string]any{"incarnation": n.ID, "clusterId": "benchmark", "started": true})
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "incarnation"), identity, 0o600); err != nil {
		return err
	}
	bolt, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, "raft.db"), MsgpackUseNewTimeFormat: true})
	if err != nil {
		return err
	}
	if err := bolt.SetUint64([]byte("CurrentTerm"), seedTerm); err != nil {
		return err
	}
	if err := bolt.Close(); err != nil {
		return err
	}
	store, err := raft.NewFileSnapshotStoreWithLogger(dir, 2, hclog.NewNullLogger())
	if err != nil {
		return err
	}
	var group raft.Configuration
	for _, other := range s.nodes {
		group.Servers = append(group.Servers, raft.Server{ID: raft.ServerID(other.ID), Address: raft.ServerAddress(other.Raft)})
	}
	// The transport only encodes addresses, for versions of raft that no longer exist.
	_, transport := raft.NewInmemTransport(raft.ServerAddress(n.Raft))
	sink, err := store.Create(raft.SnapshotVersionMax, s.state.Index(), seedTerm, group, 1, transport)
	if err != nil {
		return err
	}
	if err := fsm.WriteSnapshot(sink, s.state); err != nil {
		return err
	}
	return sink.Close()
}
