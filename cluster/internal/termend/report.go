package termend

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// CauseDelay is how long a node waits for the cause of a change before it logs and counts the change.
	CauseDelay = time.Second
	// reportRetry and reportExpiry say how often, and for how long, a cause is sent to a node that is unreachable.
	reportRetry  = time.Second
	reportExpiry = 10 * time.Minute
	// reportTimeout limits one attempt, and so the delay of a leader's shutdown.
	reportTimeout = 500 * time.Millisecond
	// reportBuffer is how many causes can wait to be sent.
	reportBuffer = 16
)

// Explain records why a term ended, and has it sent to the other nodes.
func (r *Recorder) Explain(term uint64, cause leaderchange.Cause) {
	if !r.history.Explain(term, cause) {
		return
	}
	select {
	case r.unsent <- &pb.ReportTermEndRequest{Term: term, Cause: string(cause)}:
	default: // the node has stopped
	}
}

// Run sends causes to the other nodes, and publishes this node's changes, until the context ends.
func (r *Recorder) Run(ctx context.Context) error {
	var reports sync.WaitGroup
	defer reports.Wait()
	for ctx.Err() == nil || len(r.unsent) > 0 { // a leader that shuts down has just queued its cause
		select {
		case <-ctx.Done():
		case <-time.After(clock.UntilTick(CauseDelay)):
			r.history.Publish(time.Now().Add(-CauseDelay))
		case report := <-r.unsent:
			for _, server := range r.cfg.Group.Servers() {
				if string(server.ID) != r.cfg.Group.Self() {
					reports.Go(func() { r.deliverTermEnd(ctx, server.ID, report) })
				}
			}
		}
	}
	r.history.Publish(time.Now())
	return nil
}

// deliverTermEnd sends a cause to a node until that succeeds. It makes one attempt even if the context has ended.
func (r *Recorder) deliverTermEnd(ctx context.Context, id raft.ServerID, report *pb.ReportTermEndRequest) {
	for start := time.Now(); r.cfg.Group.IsMember(id) && time.Since(start) < reportExpiry; {
		err := r.sendTermEnd(context.WithoutCancel(ctx), id, report)
		olderRelease := status.Code(err) == codes.Unimplemented
		if err == nil || olderRelease || !clock.Sleep(ctx, reportRetry) {
			return
		}
	}
}

func (r *Recorder) sendTermEnd(ctx context.Context, id raft.ServerID, report *pb.ReportTermEndRequest) error {
	conn, err := r.cfg.Dial(string(id))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	_, err = pb.NewLeadershipServiceClient(conn).ReportTermEnd(ctx, report)
	return err
}
