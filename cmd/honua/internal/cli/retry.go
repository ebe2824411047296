package cli

import (
	"context"
	"errors"
	"slices"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// FirstAttempt returns the audit record with one of the actions that a request has left, or nil. A command that builds
// its request from the cluster's state needs it for a retry, because the first attempt has changed that state (I3).
func (s *Session) FirstAttempt(ctx context.Context, requestID string, actions ...string) (found *pb.AuditRecord, err error) {
	if requestID == "" {
		return nil, nil
	}
	query := &pb.ListAuditRecordsRequest{OfRequestId: requestID, PageSize: 500}
	for more := true; more && found == nil && err == nil; more = query.GetPageToken() != "" {
		var page *pb.ListAuditRecordsResponse
		page, err = pb.NewAuditServiceClient(s).ListAuditRecords(ctx, query)
		for _, r := range page.GetRecords() {
			if slices.Contains(actions, r.GetAction()) {
				found = r
			}
		}
		query.PageToken = page.GetNextPageToken()
	}
	if failure, ok := errors.AsType[*client.Error](err); ok && !errors.Is(err, client.ErrRefused) {
		failure.Outcome = client.Unknown // the first attempt may have been executed
		failure.RequestID = requestID
	}
	return found, err
}
