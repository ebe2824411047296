package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// checkUsable returns a refusal if a call that needs the leader would hang on this node.
func (c *core) checkUsable(ctx context.Context) error {
	if err := c.checkDisk(); err != nil {
		return err
	}
	if c.PeerReports.Contact().CutOff && failsFast(ctx) {
		return c.cutOffRefusal()
	}
	return nil
}

// untilCutOff returns the context for a change. It is cancelled if this node is cut off meanwhile, so that the client
// can repeat the change on another node (I3).
func (c *core) untilCutOff(ctx context.Context) (context.Context, context.CancelFunc) {
	if !failsFast(ctx) {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	watcher := time.AfterFunc(diskCheckInterval, func() { // most changes end before they need a goroutine
		defer cancel()
		for !c.PeerReports.Contact().CutOff {
			if !clock.Sleep(ctx, diskCheckInterval) {
				return
			}
		}
	})
	return ctx, func() {
		watcher.Stop()
		cancel()
	}
}

// failsFast reports whether the client would rather try another node than wait for this one.
func failsFast(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, connection.FailFastHeader)) > 0
}

func (c *core) cutOffRefusal() error {
	return c.withLeader(&problem{failure: NoQuorum, message: "this node gets no timely response from a leader; use another node"})
}

// failingLinks returns the links that fail between running members. It leaves out those to a node whose disk has taken
// it out of Raft, because the network is not the cause.
func failingLinks(reports peerreport.Reports, members []serverView) []*pb.FailingLink {
	takesPart := map[string]bool{}
	for _, v := range members {
		takesPart[v.member.ID] = v.degraded == "" && !v.disk().Hangs()
	}
	return slices.DeleteFunc(reports.FailingLinks(), func(link *pb.FailingLink) bool {
		return !takesPart[link.GetFromId()] || !takesPart[link.GetToId()]
	})
}

// noResponseFinding describes a member that has not responded to this node.
func (v serverView) noResponseFinding() health.Finding {
	self := v.status.NodeID
	f := health.Finding{
		Code: health.NodeDown.Code, Message: fmt.Sprintf("did not answer %s within %s", self, inspectionTime),
		Remedy: fmt.Sprintf("start it, or look at its log messages; %s has to be reachable", v.node.GRPCAddress),
	}
	if !v.node.Available {
		f.Message = fmt.Sprintf("did not answer %s, and has been unavailable since %s", self, v.since())
		f.Remedy = "start it, or look at its log messages"
		if v.status.HasQuorum { // without a quorum no node can be removed
			f.Remedy += "; if it never comes back: honua cluster remove " + v.member.ID
		}
	}
	link := v.reports.Link(self, v.member.ID)
	switch {
	case v.reports.Unreachable(v.member.ID):
		f.Code = health.NodeProblem.Code
		f.Remedy = "it is running, but a link to it fails"
	case link.GetStep() == peerreport.StepLookup, link.GetStep() == peerreport.StepTLS: // it may be running too
		cause, remedy := health.DescribeLink(link.GetStep(), link.GetError())
		f.Message += fmt.Sprintf("; at %s, %s", link.GetAddress(), cause)
		f.Remedy = "if it is running, " + remedy + "; otherwise " + f.Remedy
	}
	return f
}
