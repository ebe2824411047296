package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"
	"uuid"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// labEnvironment is the environment of clustertest.Settings.
const labEnvironment = "development"

// deploy is the client that deploys and rolls back, about once in four seconds. It pauses together with the writers.
func (r *lossRun) deploy(ctx context.Context) {
	random := rand.New(rand.NewPCG(r.seed, deployerStream))
	for ctx.Err() == nil {
		r.writing.Add(1)
		if leader := r.leaderInUse(); leader != nil && !r.paused.Load() {
			_ = activateNext(leader, random) // the next attempt continues where this one has failed
		}
		r.writing.Add(-1)
		time.Sleep(time.Duration(random.IntN(8000)) * time.Millisecond)
	}
}

func (c *clients) leaderInUse() *Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		if n.leading.Load() != nil {
			return n
		}
	}
	return nil
}

// activateNext proposes the steps of a deployment or a rollback, as reconciler/leader does. It stages nothing.
func activateNext(leader *Node, random *rand.Rand) error {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	d := deployer{leader: leader, term: leader.Status().Term}
	if _, err := leader.Linearize(ctx); err != nil {
		return err
	}
	if err := d.observeLeader(ctx); err != nil {
		return err
	}
	if d.environment().Operation == nil {
		begin := d.beginDeployment
		if active := d.environment().Active; active != nil && active.Index > 1 && active.Kind == fsm.Deploy && random.IntN(2) == 0 {
			begin = d.beginRollback
		}
		if err := begin(ctx); err != nil {
			return err
		}
	}
	for op := d.environment().Operation; op != nil; op = d.environment().Operation {
		if _, err := d.propose(ctx, d.nextStep(op)); err != nil {
			return err
		}
	}
	return nil
}

// deployer proposes commands in one term. The leader is the only participant of its deployments.
type deployer struct {
	leader *Node
	term   uint64
}

func (d deployer) environment() *fsm.Environment {
	return d.leader.Store().State().Environment(labEnvironment)
}

func (d deployer) propose(ctx context.Context, payload *pb.Payload) (fsm.Result, error) {
	result, err := d.leader.Propose(ctx, Command{Term: d.term, Payload: reviewtest.Complete(d.leader.Store().State(), payload)})
	return result, errors.Join(err, result.Err())
}

// observeLeader records that the leader is available, which a participant has to be.
func (d deployer) observeLeader(ctx context.Context) error {
	record := d.leader.Store().State().Node(d.leader.NodeID())
	if record == nil || d.environment() == nil {
		return ErrNoLeader
	}
	if record.Available {
		return nil
	}
	return second(d.propose(ctx, &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
		NodeId: record.ID, Incarnation: record.Incarnation, Available: true, Version: record.Version, Format: record.Format,
		RaftAddress: record.RaftAddress, GrpcAddress: record.GRPCAddress, HttpAddress: record.HTTPAddress, GossipAddress: record.GossipAddress,
	}}}))
}

// beginDeployment deploys a new commit, whose version differs from all others.
func (d deployer) beginDeployment(ctx context.Context) error {
	commit := versioncodec.Digest([]byte(uuid.New().String()))[:40]
	encoded, digest, err := planning.EncodeVersion(planning.StoredVersion{Dialect: model.NewestDialect, Files: []parser.File{
		{Path: parser.DataSourcesPath(labEnvironment), Content: []byte(`{"datasources":[]}`)},
		{Path: parser.MetadataPath(labEnvironment), Content: fmt.Appendf(nil, `{"services":[{"id":"gis","title":%q,"layers":[]}]}`, commit)},
	}})
	if err != nil {
		return err
	}
	_, err = d.propose(ctx, &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: commit, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	if err != nil {
		return err
	}
	created, err := d.propose(ctx, &pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: labEnvironment, ExpectedSequence: d.environment().Sequence, IdStem: labEnvironment + time.Now().UTC().Format("-20060102-150405"),
		Commit: commit, Digest: digest, Branch: "main", Risk: pb.RiskValue_RISK_VALUE_LOW, Voters: []string{d.leader.NodeID()},
	}}})
	if err != nil {
		return err
	}
	return second(d.propose(ctx, d.beginStaging(created.DeploymentID)))
}

func (d deployer) beginRollback(ctx context.Context) error {
	command := poll(uuid.New().String())
	command.Payload = &pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: labEnvironment, Reason: "wrong data"}}}
	result, err := d.leader.Propose(ctx, command)
	return errors.Join(err, result.Err())
}

func (d deployer) beginStaging(deployment string) *pb.Payload {
	return &pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: labEnvironment, ExpectedSequence: d.environment().Sequence, DeploymentId: deployment, Voters: []string{d.leader.NodeID()},
		Participants: []*pb.ParticipantValue{{NodeId: d.leader.NodeID(), Incarnation: d.leader.Incarnation()}},
	}}}
}

// nextStep returns the command that ends an operation's phase. An earlier leader may have begun the operation.
func (d deployer) nextStep(op *fsm.Operation) *pb.Payload {
	if op.Phase == fsm.PhaseNone {
		return d.beginStaging("")
	}
	sequence := d.environment().Sequence
	participant := op.Participants[0]
	accepted := []*pb.AnswerValue{{NodeId: participant.NodeID, Incarnation: participant.Incarnation, Accepted: true}}
	switch op.Phase {
	case fsm.Staging:
		return &pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{
			Environment: labEnvironment, ExpectedSequence: sequence, Operation: op.ID, Answers: accepted,
		}}}
	case fsm.Activating:
		return &pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
			Environment: labEnvironment, ExpectedSequence: sequence, Operation: op.ID, Voters: []string{participant.NodeID},
		}}}
	default:
		return &pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
			Environment: labEnvironment, ExpectedSequence: sequence, Operation: op.ID, Answers: accepted,
		}}}
	}
}
