package cluster

import (
	"errors"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
)

// I3
func TestOutcomeOfAFailedRestore(t *testing.T) {
	broken := status.Error(codes.Unavailable, "connection reset")
	late := status.Error(codes.DeadlineExceeded, "deadline exceeded")
	refused := status.Error(codes.InvalidArgument, "not a backup")
	for name, test := range map[string]struct {
		err               error
		repeated, unknown bool
	}{
		"no node was reached":               {broken, false, false},
		"no node was reached by a retry":    {broken, true, true},
		"the connection broke after a send": {&sentError{broken}, false, true},
		"the time ran out before a send":    {late, false, false},
		"the time ran out after a send":     {&sentError{late}, false, true},
		"the cluster refused the file":      {&sentError{refused}, true, false},
	} {
		failure, marked := errors.AsType[*client.Error](restoreFailure(test.err, "request", test.repeated))
		if marked != test.unknown || (marked && (failure.Outcome != client.Unknown || failure.RequestID != "request")) {
			t.Errorf("%s: %+v", name, failure)
		}
	}
}
