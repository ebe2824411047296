package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/linkmon"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// linkPeers gives package linkmon access to the other nodes.
type linkPeers struct{ n *Node }

// View also works for a node that has left Raft.
func (p linkPeers) View() linkmon.View {
	var view linkmon.View
	view.LogTerm, view.LogIndex = p.n.disk.LastEntry() // first, so that the members are at least as new
	current := p.n.Status()
	if current.HasQuorum {
		view.Leader = current.LeaderID
		view.Term = current.Term
	}
	for _, server := range current.Servers {
		member := linkmon.Member{ID: server.ID, Voter: server.Voter}
		if current.State == StateLeader {
			member.InContact = p.n.group.InContact(server.ID)
			member.EntriesLost = p.n.group.Contacts().Get(raft.ServerID(server.ID)).EntriesLost()
		}
		view.Members = append(view.Members, member)
	}
	return view
}

// Probe uses the same connection as forwarded commands and staging.
func (p linkPeers) Probe(ctx context.Context, id string, request *pb.ProbePayload) (*pb.ProbePayload, error) {
	conn, err := p.n.dial(id)
	if err != nil {
		return nil, err
	}
	response, err := pb.NewLinkServiceClient(conn).Probe(ctx, &pb.ProbeRequest{Payload: request})
	return response.GetPayload(), err
}

// LastResponse includes the connection for data files.
func (p linkPeers) LastResponse(id string) (anySize, large time.Time) {
	return p.n.peers.LastResponse(id)
}

// Diagnose connects to the address that this node has for the link's port.
func (p linkPeers) Diagnose(ctx context.Context, link *pb.FailingLink) {
	link.Step = peerreport.StepResponse
	if link.GetPort() == peerreport.PortGRPC {
		link.Address = p.n.grpcAddress(link.GetToId())
	} else if address, err := p.n.ServerAddr(raft.ServerID(link.GetToId())); err == nil {
		link.Address = string(address)
	}
	if link.GetAddress() == "" { // as for Raft's port, on a node that has left Raft
		return
	}
	if step, err := p.n.peers.Diagnose(ctx, link.GetAddress(), p.n.cfg.timeouts().MaxSilence()); err != nil {
		link.Step = step
		link.Error = err.Error()
	}
}

// linkService handles the other nodes' probes.
type linkService struct {
	pb.UnimplementedLinkServiceServer
	peers *peerService
}

// Probe responds even if this node has left Raft, which is when it needs its peers' reports most (I23).
func (s *linkService) Probe(ctx context.Context, r *pb.ProbeRequest) (*pb.ProbeResponse, error) {
	if err := s.peers.authenticate(ctx); err != nil {
		return nil, err
	}
	if err := peerconn.CheckCallTarget(ctx, s.peers.n.self()); err != nil {
		return nil, status.Error(codes.NotFound, err.Error())
	}
	return &pb.ProbeResponse{Payload: s.peers.n.links.Respond(r.GetPayload())}, nil
}
