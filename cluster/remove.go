package cluster

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/requestid"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Remove removes a member, and returns the Raft index of the change. It can be called on any node. It fails with
// ErrLastVoter or errWouldLoseQuorum if the cluster would not survive. A leader hands over before it is removed.
func (n *Node) Remove(ctx context.Context, caller *pb.Caller, nodeID string) (index uint64, err error) {
	return n.remove(ctx, caller, nodeID, false)
}

func (n *Node) remove(ctx context.Context, caller *pb.Caller, nodeID string, keepData bool) (index uint64, err error) {
	request := requestid.From(ctx)
	err = n.onLeader(ctx, func(ctx context.Context) error {
		index, err = n.membership.Remove(ctx, request, nodeID, keepData)
		return err
	}, func(ctx context.Context, client pb.PeerServiceClient) error {
		response, err := client.Remove(ctx, &pb.RemoveRequest{NodeId: nodeID, Caller: caller, RequestId: request.ID, IssuedAtMs: request.IssuedAt})
		if err != nil {
			return err
		}
		index = response.GetIndex()
		result, err := fsm.DecodeResult(response.GetRefusal())
		return errors.Join(err, result.Err())
	})
	return index, err
}

// proposeRequest is like proposeInTerm, for a command whose result the state remembers under a request id.
func (n *Node) proposeRequest(ctx context.Context, term uint64, r requestid.Request, payload *pb.Payload) error {
	result, err := n.Propose(ctx, Command{RequestID: r.ID, IssuedAt: r.IssuedAt, Term: term, Payload: payload})
	return errors.Join(err, result.Err())
}

// keepDataKey in a removal's gRPC metadata makes the leader refuse to remove the last holder of a data file.
const keepDataKey = "honua-keep-data"

// RemoveUnlessLastHolder is like Remove, and fails with errLastHolder if no other member has one of the node's data files.
func (n *Node) RemoveUnlessLastHolder(ctx context.Context, caller *pb.Caller, nodeID string) (index uint64, err error) {
	return n.remove(metadata.AppendToOutgoingContext(ctx, keepDataKey, "true"), caller, nodeID, true)
}

func keepDataRequested(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, keepDataKey)) > 0
}

// leaveTimeout limits how long an ephemeral replica that stops tries to leave. It outlasts an election.
const leaveTimeout = 2 * time.Second

// leave requests this node's removal. If that fails, the leader removes it once gossip reports that it left, or after
// Config.NonvoterExpiry.
func (n *Node) leave() {
	ctx, cancel := context.WithTimeout(context.Background(), leaveTimeout) //nolint:forbidigo // stopping begins when the context has ended
	defer cancel()
	err := n.requestLeave(ctx)
	for (isRetryable(err) || errors.Is(err, ErrUnknownOutcome)) && clock.Sleep(ctx, 5*retryBackoff) {
		err = n.requestLeave(ctx)
	}
	if err != nil {
		n.log.Warn("this replica stops without leaving the cluster", "error", err)
		return
	}
	n.log.Info("this replica has left the cluster")
}

func (n *Node) requestLeave(ctx context.Context) error {
	leader, _ := n.group.Leader()
	conn, err := n.dial(leader)
	if err != nil {
		return ErrNoLeader
	}
	ctx, sent := peerconn.WithSent(ctx)
	_, err = pb.NewReplicaServiceClient(conn).Leave(ctx, &pb.LeaveRequest{NodeId: n.cfg.NodeID, Incarnation: n.Incarnation()})
	if err != nil {
		return peerError(err, sent.Load())
	}
	return nil
}

// replicaService handles the calls of read replicas on the leader.
type replicaService struct {
	pb.UnimplementedReplicaServiceServer
	peers *peerService
}

// Leave removes the calling replica. It can be repeated.
func (s *replicaService) Leave(ctx context.Context, r *pb.LeaveRequest) (*pb.LeaveResponse, error) {
	if err := s.peers.authorize(ctx); err != nil {
		return nil, err
	}
	if err := s.peers.n.membership.Leave(ctx, r.GetNodeId(), r.GetIncarnation()); err != nil {
		return nil, s.peers.n.rpcError(err)
	}
	return &pb.LeaveResponse{}, nil
}
