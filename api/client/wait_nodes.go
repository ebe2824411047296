package client

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// replicaPoll is the pause between two questions about nodes that lag.
const replicaPoll = 100 * time.Millisecond

// ReplicasBehindError means that the context ended while a commit was active, and some ready nodes did not serve it.
type ReplicasBehindError struct {
	// Replicas are the ids of the read replicas among them.
	Replicas []string
	// Cause is the error of the context.
	Cause error
	// Voters are the ids of the voters among them.
	Voters []string
}

// Error names the nodes.
func (e *ReplicasBehindError) Error() string {
	if len(e.Voters) > 0 {
		return fmt.Sprintf("nodes are behind: %s: %v", strings.Join(slices.Concat(e.Voters, e.Replicas), ", "), e.Cause)
	}
	return fmt.Sprintf("read replicas are behind: %s: %v", strings.Join(e.Replicas, ", "), e.Cause)
}

// Unwrap returns the cause.
func (e *ReplicasBehindError) Unwrap() error { return e.Cause }

// waitForNodes waits until every node serves the environment's activation or is not ready.
func (c *Client) waitForNodes(ctx context.Context, e *pb.Environment) error {
	request := &pb.GetEnvironmentRequest{
		Name: e.GetName(), ReplicasBehindActivation: e.GetActivationIndex(), Consistency: pb.Consistency_CONSISTENCY_STALE,
	}
	var behind *pb.GetEnvironmentResponse
	for {
		answer, err := c.Environments().GetEnvironment(ctx, request)
		switch {
		case err == nil && len(answer.GetReplicasBehind())+len(answer.GetVotersBehind()) == 0, status.Code(err) == codes.Unimplemented:
			return nil
		case err == nil:
			behind = answer
		case ctx.Err() == nil:
			return err
		case behind == nil:
			return ctx.Err()
		}
		if !clock.Sleep(ctx, replicaPoll) {
			return &ReplicasBehindError{Replicas: behind.GetReplicasBehind(), Voters: behind.GetVotersBehind(), Cause: ctx.Err()}
		}
	}
}
