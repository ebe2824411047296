package client

import (
	"context"
	"errors"
	"iter"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// WatchDeployments yields every message of a watch, in order. If a node fails, it continues on another one after the last
// index, so that no event is lost or repeated. Unless the loop is left, it ends with an error: that of the context, or an
// *Error, which wraps ErrGap if the cluster no longer has the next events.
func (c *Client) WatchDeployments(ctx context.Context, request *pb.WatchDeploymentsRequest) iter.Seq2[*pb.WatchDeploymentsResponse, error] {
	from := cursor{request.GetAfterIndex(), request.GetResumeToken()}
	messages := follow(ctx, c, from, func(ctx context.Context, after cursor) (receiver[*pb.WatchDeploymentsResponse], error) {
		return c.Deployments().WatchDeployments(ctx, &pb.WatchDeploymentsRequest{
			Id: request.GetId(), Environment: request.GetEnvironment(), AfterIndex: after.index, Progress: request.GetProgress(),
			Heartbeats: request.GetHeartbeats(), ResumeToken: after.token,
		})
	})
	return withoutRepeats(messages)
}

// withoutRepeats drops duplicate events. A watch resumes at a log entry boundary, so after a disconnect in the middle of an
// entry, the server resends all events of that entry.
func withoutRepeats(messages iter.Seq2[*pb.WatchDeploymentsResponse, error]) iter.Seq2[*pb.WatchDeploymentsResponse, error] {
	return func(yield func(*pb.WatchDeploymentsResponse, error) bool) {
		var last *pb.AuditRecord
		for m, err := range messages {
			if event := m.GetEvent(); event != nil {
				if last != nil && event.GetIndex() == last.GetIndex() && event.GetSequence() <= last.GetSequence() {
					continue
				}
				last = event
			}
			if !yield(m, err) {
				return
			}
		}
	}
}

// WatchEnvironments does the same as WatchDeployments for environments.
func (c *Client) WatchEnvironments(ctx context.Context, request *pb.WatchEnvironmentsRequest) iter.Seq2[*pb.WatchEnvironmentsResponse, error] {
	from := cursor{request.GetAfterIndex(), request.GetResumeToken()}
	return follow(ctx, c, from, func(ctx context.Context, after cursor) (receiver[*pb.WatchEnvironmentsResponse], error) {
		return c.Environments().WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{
			Name: request.GetName(), AfterIndex: after.index, Heartbeats: request.GetHeartbeats(), ResumeToken: after.token,
		})
	})
}

// indexed is a message with the index after which a watch can resume.
type indexed interface {
	GetIndex() uint64
	GetResumeToken() string
}

// cursor is where a watch resumes.
type cursor struct {
	index uint64
	token string
}

type receiver[M indexed] interface{ Recv() (M, error) }

// opener opens a watch after an index.
type opener[M indexed] func(context.Context, cursor) (receiver[M], error)

func follow[M indexed](ctx context.Context, c *Client, after cursor, open opener[M]) iter.Seq2[M, error] {
	return func(yield func(M, error) bool) {
		if err := resume(ctx, c, after, open, func(m M) bool { return yield(m, nil) }); err != nil {
			var none M
			yield(none, err)
		}
	}
}

// resume keeps a watch open. It returns nil when yield wants no more.
func resume[M indexed](ctx context.Context, c *Client, after cursor, open opener[M], yield func(M) bool) error {
	if len(c.config.Addresses) > 1 { // a node that is cut off would never send another event
		ctx = metadata.AppendToOutgoingContext(ctx, connection.FailFastHeader, "true")
	}
	heard := false
	broken := time.Time{}
	for {
		began := after
		opened := time.Now()
		received := false
		err := receive(ctx, after, open, func(m M) bool {
			heard = true
			received = true
			if m.GetIndex() > 0 {
				after = cursor{max(after.index, m.GetIndex()), m.GetResumeToken()}
			}
			return yield(m)
		})
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		}
		// Credentials that expire during a watch may have been renewed since. If not, the next attempt is refused at once.
		wasAdmitted := received || time.Since(opened) >= time.Second
		expired := wasAdmitted && status.Code(err) == codes.Unauthenticated
		if reason := watchEnds(err); reason != nil && !expired {
			return &Error{Method: "Watch", Reason: reason, Cause: err}
		}
		permanent := errors.Is(err, ErrRefused) || errors.Is(err, ErrClosed)
		if _, ok := errors.AsType[*Error](err); ok && (!heard || permanent) {
			return err
		}
		if after != began || broken.IsZero() {
			broken = time.Now()
		}
		c.config.Logger.Debug("watch interrupted", "after_index", after.index, "error", err)
		pause(ctx, time.Since(broken))
	}
}

// receive opens the watch once, and passes on its messages until it breaks or yield wants no more.
func receive[M indexed](ctx context.Context, after cursor, open opener[M], yield func(M) bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := open(ctx, after)
	if err != nil {
		return err
	}
	for {
		message, err := stream.Recv()
		if err != nil || !yield(message) {
			return err
		}
	}
}

// watchEnds returns the reason why a watch cannot continue, or nil if it can.
func watchEnds(err error) error {
	if _, ok := errors.AsType[*Error](err); ok {
		return nil
	}
	st, ok := status.FromError(err)
	switch {
	case !ok:
		return nil
	case st.Code() == codes.OutOfRange:
		return ErrGap
	case judge(st.Err()).refused():
		return ErrRefused
	}
	return nil
}
