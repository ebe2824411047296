package client

import (
	"context"
	"net/http/httptest"
	"testing"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestFrozenFirstAddressDoesNotUseUpItsConnectTimeout(t *testing.T) {
	frozen := httptest.NewUnstartedServer(nil) // the kernel accepts connections, and nobody reads them
	defer frozen.Close()
	sound := startNode(t, &fakeNode{})
	c := newTestClient(t, Config{Addresses: []string{frozen.Listener.Addr().String(), sound.address}, ConnectTimeout: time.Hour})
	_, err := c.Deployments().ListDeployments(t.Context(), &pb.ListDeploymentsRequest{})
	if calls, _ := sound.seen(); err != nil || calls != 1 {
		t.Errorf("the second node got %d calls: %v", calls, err)
	}
}

func TestOnlyTheLastNodeIsAskedToWaitForALeader(t *testing.T) {
	list := func(ctx context.Context) (*pb.ListDeploymentsResponse, error) {
		if len(metadata.ValueFromIncomingContext(ctx, connection.FailFastHeader)) > 0 {
			return nil, noLeader("")
		}
		return &pb.ListDeploymentsResponse{}, nil
	}
	first := startNode(t, &fakeNode{list: list})
	second := startNode(t, &fakeNode{list: list})
	c := newTestClient(t, Config{Addresses: []string{first.address, second.address}})
	_, err := c.Deployments().ListDeployments(t.Context(), &pb.ListDeploymentsRequest{})
	firstCalls, _ := first.seen()
	secondCalls, _ := second.seen()
	if err != nil || firstCalls+secondCalls != 2 {
		t.Errorf("%d and %d calls, want one refused and one served: %v", firstCalls, secondCalls, err)
	}
}
