package admin

import (
	"context"
	"errors"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// isReusedID reports whether the state knows a request id with another command. That can still be a retry (I3), if the
// command depends on the state that its first attempt has changed.
func isReusedID(err error) bool {
	refused, ok := errors.AsType[*problem](err)
	return ok && refused.reason == fsm.CodeRequestIDReused
}

// firstRestore returns the result with which a request has restored the same backup before, or else the refusal.
func (s *clusters) firstRestore(ctx context.Context, command *pb.RestoreBackup, saved *fsm.State, refusal error) (fsm.Result, *fsm.State, error) {
	id := command.GetUploadId()
	state, err := s.linearize(ctx)
	if err != nil {
		return fsm.Result{}, nil, s.changeFailed(err, id)
	}
	first := state.Request(id)
	for r := range auditOf(state.Audit(0), &pb.ListAuditRecordsRequest{OfRequestId: id}) {
		if first != nil && r.Action == "cluster.restore" && strings.Contains(r.Detail, "hash="+hash(saved.Hash())) {
			return first.Result, state, nil
		}
	}
	return fsm.Result{}, nil, refusal
}
