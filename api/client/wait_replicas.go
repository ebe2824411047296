package client

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// replicaPoll is the pause between two questions about read replicas.
const replicaPoll = 100 * time.Millisecond

// ReplicasBehindError means that the context ended while the voters served a commit, and some ready read replicas did not.
type ReplicasBehindError struct {
	// Replicas are their node ids.
	Replicas []string
	// Cause is the error of the context.
	Cause error
}

// Error names the replicas.
func (e *ReplicasBehindError) Error() string {
	return fmt.Sprintf("read replicas are behind: %s: %v", strings.Join(e.Replicas, ", "), e.Cause)
}

// Unwrap returns the cause.
func (e *ReplicasBehindError) Unwrap() error { return e.Cause }

// waitForReplicas waits until every read replica serves the environment's activation or is not ready.
func (c *Client) waitForReplicas(ctx context.Context, e *pb.Environment) error {
	request := &pb.GetEnvironmentRequest{
		Name: e.GetName(), ReplicasBehindActivation: e.GetActivationIndex(), Consistency: pb.Consistency_CONSISTENCY_STALE,
	}
	var behind []string
	for {
		answer, err := c.Environments().GetEnvironment(ctx, request)
		switch {
		case err == nil && len(answer.GetReplicasBehind()) == 0, status.Code(err) == codes.Unimplemented:
			return nil
		case err == nil:
			behind = answer.GetReplicasBehind()
		case ctx.Err() == nil:
			return err
		case behind == nil:
			return ctx.Err()
		}
		if !clock.Sleep(ctx, replicaPoll) {
			return &ReplicasBehindError{Replicas: behind, Cause: ctx.Err()}
		}
	}
}
