package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Conn returns the pooled connection to a node.
func (n *Node) Conn(nodeID string) (grpc.ClientConnInterface, error) {
	return n.dial(nodeID)
}

// DataConn is like Conn, for data files. It is a connection of its own, so that no command waits behind a file.
func (n *Node) DataConn(nodeID string) (grpc.ClientConnInterface, error) {
	address := n.grpcAddress(nodeID)
	if address == "" {
		return nil, fmt.Errorf("%w: %s", ErrUnknownNode, nodeID)
	}
	// Fail at once, so that a download moves on to the next holder instead of waiting for a timeout.
	if link := n.reports.Fresh().Link(n.cfg.NodeID, nodeID); link.GetPort() == peerreport.PortGRPC {
		cause, _ := health.DescribeLink(link.GetStep(), link.GetError())
		return nil, fmt.Errorf("%s: %s", address, cause)
	}
	return n.peers.ConnFor("data/"+nodeID, nodeID, address)
}

func (n *Node) dial(nodeID string) (*grpc.ClientConn, error) {
	address := n.grpcAddress(nodeID)
	if address == "" {
		return nil, fmt.Errorf("%w: %s", ErrUnknownNode, nodeID)
	}
	return n.peers.Conn(nodeID, address)
}

// grpcAddress returns the address that a node reports in gossip, or else the
// one with which it was registered.
func (n *Node) grpcAddress(id string) string {
	if id == n.cfg.NodeID {
		return n.cfg.GRPCAdvertise
	}
	record := n.store.State().Node(id)
	if m, ok := n.gossip.Get(id); ok && (record == nil || m.Status == MemberAlive) {
		return m.GRPC
	}
	if record != nil {
		return record.GRPCAddress
	}
	return n.starts.Of(id).GRPC // where it called from last: a node that starts has not read its log yet
}

// ServerAddr returns the address of a server, from gossip or from the configuration. Gossip knows a new address earlier.
// Either can be wrong for a while, so after a failure the other one is used. The handshake checks that the right server
// responds.
func (n *Node) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	configured, err := n.configuredAddress(id)
	m, _ := n.gossip.Get(string(id))
	if m.Status != MemberAlive {
		return configured, err
	}
	gossiped := raft.ServerAddress(m.Raft)
	if err == nil && n.group.Transport().FailedAfter(id, gossiped, configured) {
		return configured, nil
	}
	return gossiped, nil
}

func (n *Node) configuredAddress(id raft.ServerID) (raft.ServerAddress, error) {
	if s, ok := n.group.Server(string(id)); ok {
		return s.Address, nil
	}
	return "", fmt.Errorf("%w: %s", ErrUnknownNode, id)
}

// fetchPeerStates returns the states of the nodes that are alive in gossip, and omits those that do not respond.
func (n *Node) fetchPeerStates(ctx context.Context) peerStates {
	return n.fetchPeerStatesExcept(ctx, func(Member) bool { return false })
}

func (n *Node) fetchPeerStatesExcept(ctx context.Context, skip func(Member) bool) peerStates {
	peers := slices.DeleteFunc(n.gossip.All(), func(m Member) bool {
		return m.ID == n.cfg.NodeID || m.Status != MemberAlive || skip(m)
	})
	replies := n.stateFetcher().all(ctx, peers)
	n.reports.NoteVoters(n.newestVoters(replies))
	return replies
}

// newestVoters returns the voters by the newest log among this node's and those of the peers that could lead its timeline.
func (n *Node) newestVoters(replies peerStates) peerreport.VoterList {
	var newest peerreport.VoterList
	newest.Term, newest.Index = n.disk.LastEntry()
	newest.IDs = n.group.Voters()
	self := n.self()
	for id, reply := range replies {
		peer := peerconn.IdentityOf(reply.GetIdentity())
		if peer.Cluster == self.Cluster && peer.RecoveryID == self.RecoveryID && slices.Contains(reply.GetVoters(), id) {
			newest = newest.Newer(peerreport.VoterList{Term: reply.GetLastLogTerm(), Index: reply.GetLastLogIndex(), IDs: reply.GetVoters()})
		}
	}
	return newest
}

// aliveAddresses returns the gRPC addresses of the nodes that are alive in gossip, by id.
func (n *Node) aliveAddresses() map[string]string {
	addresses := map[string]string{}
	for _, m := range n.gossip.All() {
		if m.Status == MemberAlive {
			addresses[m.ID] = m.GRPC
		}
	}
	return addresses
}

func (n *Node) stateFetcher() stateFetcher {
	return stateFetcher{pool: n.peers, request: n.peerStateRequest(), timeout: peerconn.CallTimeout, log: n.log}
}

// peerStates has the responses to GetPeerState, by node id.
type peerStates = map[string]*pb.GetPeerStateResponse

// stateFetcher calls GetPeerState.
type stateFetcher struct {
	pool    *peerconn.Pool
	request *pb.GetPeerStateRequest
	timeout time.Duration
	log     *slog.Logger
}

// all calls the peers concurrently, and omits those that do not respond.
func (f stateFetcher) all(ctx context.Context, peers []Member) peerStates {
	var mu sync.Mutex
	var calls sync.WaitGroup
	replies := peerStates{}
	for _, m := range peers {
		calls.Go(func() {
			reply, err := f.one(ctx, m)
			if err != nil {
				f.log.Debug("peer state unavailable", "peer", m.ID, "error", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			replies[m.ID] = reply
		})
	}
	calls.Wait()
	return replies
}

func (f stateFetcher) one(ctx context.Context, m Member) (*pb.GetPeerStateResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	reply, err := f.pool.PeerState(ctx, m.ID, m.ID, m.GRPC, f.request)
	if err == nil && reply.GetNodeId() != m.ID {
		return nil, fmt.Errorf("%w: %s responds at the address of %s", ErrUnknownNode, reply.GetNodeId(), m.ID)
	}
	return reply, err
}

// peerStateRequest returns the request for a peer's state, in which this node names itself.
func (n *Node) peerStateRequest() *pb.GetPeerStateRequest {
	return &pb.GetPeerStateRequest{
		NodeId: n.cfg.NodeID, ClusterName: n.cfg.ClusterName, Incarnation: n.Incarnation(), Caller: n.self().Message(),
		CallerGrpcAddress: n.cfg.GRPCAdvertise,
	}
}

// peerState returns this node's state, and what it knows about the caller.
func (n *Node) peerState(caller, incarnation string) *pb.GetPeerStateResponse {
	stored := n.identity.Directory()
	response := &pb.GetPeerStateResponse{
		NodeId: n.cfg.NodeID, Incarnation: stored.Incarnation, HasState: stored.Started, ClusterId: n.expectedClusterID(),
		BootstrapIds: n.initialVoters(), BootstrapExpect: uint32(n.cfg.BootstrapExpect),
		Format: n.store.State().Meta().Format, Identity: n.self().Message(),
		NewestFormat: fsm.FormatVersion, FirstFormat: n.identity.Lineage().FirstFormat, WaitsFor: n.waitReason.get(),
		VotersInContact: uint32(n.group.VotersInContact()), TakesPart: n.group.Enabled(), LostLog: n.lostLog && !stored.Started,
		Ephemeral: n.cfg.Ephemeral, Copied: n.copied.Load(),
	}
	disk := n.progress.Of(caller, incarnation)
	response.CallerTerm = disk.Term
	response.CallerIndex = disk.Index
	// The record is read first, so that the configuration and the log are no older than the caller's registration.
	if record := n.store.State().Node(caller); record != nil {
		response.CallerIncarnation = record.Incarnation
	} else {
		response.CallerIncarnation = stored.Founders[caller]
	}
	server, known := n.group.Server(caller)
	response.KnowsCaller = known
	n.explainAbsence(response, caller)
	response.CallerNonvoter = known && server.Suffrage == raft.Nonvoter
	response.CallerLearns = response.GetCallerNonvoter() && n.leading.Load() != nil
	response.LastLogTerm, response.LastLogIndex = n.disk.LastEntry()
	response.Voters = n.group.Voters()
	if id, _ := n.group.Leader(); id != "" {
		response.LeaderId = id
		response.LeaderGrpcAddress = n.grpcAddress(id)
	}
	return response
}
