package cluster

import (
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
)

// sentError is the failure of a restore whose file may have arrived.
type sentError struct{ error }

func (e *sentError) Unwrap() error { return e.error }

// restoreFailure marks the outcome of a restore as unknown, unless the error shows that no attempt was executed (I3). The
// client does that only for calls that are no streams. repeated means that the user named the request id.
func restoreFailure(err error, requestID string, repeated bool) error {
	code := status.Code(err)
	hasReason := client.ReasonOf(err) != "" // a broken connection has none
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
