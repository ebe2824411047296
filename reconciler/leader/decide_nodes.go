package leader

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/participation"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// unavailableMembers returns the members that can take part in no operation now (I34).
func unavailableMembers(voters []string, peers map[string]Peer) map[string]participation.Reason {
	members := make([]participation.Member, 0, len(peers))
	for id, peer := range peers {
		members = append(members, participation.Member{
			ID: id, Voter: slices.Contains(voters, id),
			RaftSilence: time.Duration(peer.SilentMs) * time.Millisecond, FailedCalls: peer.failedCalls,
		})
	}
	return participation.Unavailable(members)
}

// decideNodes keeps the replicated status of each member up to date.
func decideNodes(in Inputs, d *Decisions) {
	unavailable := unavailableMembers(in.Voters, in.Peers)
	for _, id := range in.Members {
		n := in.State.Node(id)
		if n == nil {
			continue
		}
		peer := in.Peers[id]
		if unavailable[id] != "" {
			if n.Available {
				d.propose("node/"+id, observe(&pb.ObserveNode{NodeId: id, Incarnation: n.Incarnation}))
			}
			continue
		}
		if n.Available {
			d.wakeAt(in.Now + participation.MaxSilence.Milliseconds() - peer.SilentMs)
		}
		if peer.Status.GetIncarnation() != n.Incarnation { // also if there is no status
			continue
		}
		if m := newReport(n, peer.Status); m != nil {
			d.propose("node/"+id, observe(m))
		}
	}
}

// maxFaultBytes limits the faults in one report. An environment whose faults do not fit counts as failing as a whole.
const maxFaultBytes = 128 << 10

// newReport returns the command that records a node's status, or nil if the state has it already.
func newReport(n *fsm.Node, status *pb.GetNodeStatusResponse) *pb.ObserveNode {
	known := reported(n, status)
	hasFaults := func(s *pb.ServedContent) bool { return len(s.GetFaults()) > 0 }
	withFaults := len(n.Faults) > 0 || slices.ContainsFunc(status.GetServes(), hasFaults)
	if known && !withFaults {
		return nil
	}
	m := report(status)
	if !withFaults {
		return m
	}
	room := maxFaultBytes
	for i, served := range m.GetServes() {
		served.Faults = status.GetServes()[i].GetFaults()
		if size := proto.Size(served); size > room {
			served.Faults = nil
		} else {
			room -= size
		}
		known = known && n.KnowsFaults(served)
	}
	if known {
		return nil
	}
	return m
}

func observe(m *pb.ObserveNode) *pb.Payload {
	return &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: m}}
}

func report(s *pb.GetNodeStatusResponse) *pb.ObserveNode {
	m := &pb.ObserveNode{
		NodeId: s.GetNodeId(), Incarnation: s.GetIncarnation(), Available: true, Version: s.GetVersion(),
		SettingsDigest: s.GetSettingsDigest(), Format: s.GetFormat(),
		RaftAddress: s.GetRaftAddress(), GrpcAddress: s.GetGrpcAddress(),
		HttpAddress: s.GetHttpAddress(), GossipAddress: s.GetGossipAddress(),
	}
	for _, served := range s.GetServes() {
		m.Serves = append(m.Serves, &pb.ServedValue{
			Environment: served.GetEnvironment(), Epoch: served.GetEpoch(), ActivationIndex: served.GetActivationIndex(),
			Digest: served.GetDigest(), Healthy: served.GetHealthy(), Message: served.GetMessage(),
		})
	}
	return m
}

// reported reports whether the state already has this status.
func reported(n *fsm.Node, s *pb.GetNodeStatusResponse) bool {
	if !n.Available || n.Version != s.GetVersion() || n.Format != s.GetFormat() || n.SettingsDigest != s.GetSettingsDigest() ||
		n.RaftAddress != s.GetRaftAddress() || n.GRPCAddress != s.GetGrpcAddress() || n.HTTPAddress != s.GetHttpAddress() ||
		n.GossipAddress != s.GetGossipAddress() {
		return false
	}
	for _, served := range s.GetServes() {
		if !n.Knows(fsm.Served{
			Environment: served.GetEnvironment(), Epoch: served.GetEpoch(), Index: served.GetActivationIndex(),
			Digest: served.GetDigest(), Healthy: served.GetHealthy(), Message: served.GetMessage(),
		}) {
			return false
		}
	}
	return true
}
