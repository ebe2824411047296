package peerreport

import (
	"slices"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The ports of a link. They are part of the API.
const (
	PortRaft = "raft"
	PortGRPC = "grpc"
)

// The steps at which a link can fail, in order. They are part of the API.
const (
	StepLookup     = "lookup"
	StepConnection = "connection"
	StepTLS        = "tls"
	StepResponse   = "response"
)

const (
	// signOfLifeError is by how much a sign of life can appear later than it was.
	signOfLifeError = 1500 * time.Millisecond
	// reconnectTime is how long the peers of a restarted node may take to connect to it, and to report that.
	reconnectTime = 5 * time.Second
)

// Reports are the fresh reports of some nodes.
type Reports []*pb.PeerReport

// Of returns the first report of a node, or nil.
func (reports Reports) Of(id string) *pb.PeerReport {
	for _, r := range reports {
		if r.GetNodeId() == id {
			return r
		}
	}
	return nil
}

// Link returns a failing link from one node to another, or nil. The other node may be down.
func (reports Reports) Link(from, to string) *pb.FailingLink {
	for _, link := range reports.Of(from).GetFailingLinks() {
		if link.GetToId() == to {
			return link
		}
	}
	return nil
}

// FailingLinks returns the links that fail although both nodes run.
func (reports Reports) FailingLinks() (links []*pb.FailingLink) {
	for _, r := range reports {
		for _, link := range r.GetFailingLinks() {
			failingFor := milliseconds(r.GetAgeMs() + link.GetDurationMs())
			if reports.heardWithin(link.GetToId(), failingFor-signOfLifeError) {
				links = append(links, link)
			}
		}
	}
	return links
}

// Unreachable reports whether a node runs, but some other node cannot use one of its ports.
func (reports Reports) Unreachable(id string) bool {
	return slices.ContainsFunc(reports.FailingLinks(), func(link *pb.FailingLink) bool { return link.GetToId() == id })
}

// heardWithin reports whether any peer has had a recent sign of life from a node that has not just started.
func (reports Reports) heardWithin(id string, limit time.Duration) bool {
	if own := reports.Of(id); own != nil && milliseconds(own.GetUptimeMs()) < reconnectTime {
		return false
	}
	return slices.ContainsFunc(reports, func(r *pb.PeerReport) bool {
		vouches := r.GetNodeId() == id || slices.Contains(r.GetRaftContacts(), id)
		return vouches && milliseconds(r.GetAgeMs()) < limit
	})
}
