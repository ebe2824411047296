package admin

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// cutOffNode is a follower whose reads never get a response from the leader.
type cutOffNode struct {
	Membership
	reports peerreport.Table
}

func (n *cutOffNode) Status() Status {
	status := n.Membership.Status()
	status.LeaderID = "n2"
	return status
}

func (*cutOffNode) Linearize(ctx context.Context) (*fsm.State, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestCutOffNodeRefusesClientsThatHaveOtherNodes(t *testing.T) {
	node := &cutOffNode{}
	a := serve(t, func(c *Config) {
		node.Membership = c.Membership
		c.Membership = node
		c.PeerReports = &node.reports
		c.Reader = node
	})
	wantRefusal := func(call string, err error) {
		t.Helper()
		if got := clientErrorOf(t, err); got.code != codes.Unavailable || got.metadata[metaOutcome] != outcomeNotExecuted {
			t.Errorf("%s: %+v", call, got)
		}
	}
	failFast := metadata.AppendToOutgoingContext(t.Context(), connection.FailFastHeader, "true")
	_, err := a.environments.ListEnvironments(failFast, &pb.ListEnvironmentsRequest{})
	wantRefusal("a slow read", err)

	node.reports.SetContact(peerreport.Contact{CutOff: true})
	pause := &pb.PauseEnvironmentRequest{All: true, Reason: "incident", Actor: "operator"}
	_, err = a.environments.PauseEnvironment(failFast, pause)
	wantRefusal("a change", err)
	changed, err := a.environments.PauseEnvironment(t.Context(), pause)
	if err != nil {
		t.Fatalf("a client without other nodes is refused: %v", err)
	}
	watch, err := a.environments.WatchEnvironments(failFast, &pb.WatchEnvironmentsRequest{AfterIndex: changed.GetAppliedIndex()})
	for err == nil {
		_, err = watch.Recv()
	}
	wantRefusal("a watch", err)
}

// Propose cuts the node off while it has a change in flight.
func (n *cutOffNode) Propose(ctx context.Context, _ string, _ int64, _ *pb.Caller, _ *pb.Payload) (fsm.Result, error) {
	n.reports.SetContact(peerreport.Contact{CutOff: true})
	<-ctx.Done()
	return fsm.Result{}, ctx.Err()
}

func TestChangeInFlightEndsWithAnUnknownOutcomeWhenItsNodeIsCutOff(t *testing.T) {
	a := serve(t, func(c *Config) {
		node := &cutOffNode{Membership: c.Membership}
		c.Membership = node
		c.PeerReports = &node.reports
		c.Proposer = node
	})
	failFast := metadata.AppendToOutgoingContext(t.Context(), connection.FailFastHeader, "true")
	_, err := a.environments.PauseEnvironment(failFast, &pb.PauseEnvironmentRequest{All: true, Reason: "incident", Actor: "operator"})
	if got := clientErrorOf(t, err); got.code != codes.Unknown || got.metadata[metaOutcome] == outcomeNotExecuted {
		t.Errorf("got %+v", got)
	}
}
