package cluster

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
)

// sentError marks an error that occurred when the cluster may already have received the snapshot file.
type sentError struct{ error }

func (e *sentError) Unwrap() error { return e.error }

// restoreFailure marks the outcome of a restore as unknown, unless err shows that no attempt was executed (I3). The client does
// this for unary calls, but a restore is a stream. repeated means that the user supplied the request id.
func restoreFailure(err error, requestID string, repeated bool) error {
	code := status.Code(err)
	hasReason := client.ReasonOf(err) != "" // the error of a broken connection has no reason
	_, sent := errors.AsType[*sentError](err)
	var unknown bool
	switch code {
	case codes.Unavailable:
		unknown = repeated || (sent && !hasReason)
	case codes.Unknown, codes.DeadlineExceeded, codes.Canceled:
		unknown = repeated || sent
	}
	if !unknown {
		return err
	}
	return &client.Error{RequestID: requestID, Outcome: client.Unknown, Reason: errors.New("the restore has no result"), Cause: err}
}
