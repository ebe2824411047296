package cluster

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
)

// sentError wraps an error that occurred after the snapshot file was sent, so the cluster may have received the file.
type sentError struct{ error }

func (e *sentError) Unwrap() error { return e.error }

// restoreFailure returns the error to report for a failed restore. If the restore may have been executed despite `err`,
// the result is a client.Error whose Outcome is client.Unknown (I3). The API client does this itself for unary calls,
// but not for a streaming call such as a restore. `repeated` is true if the user supplied the request id, in which case
// an earlier run of the command may have executed the restore.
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
