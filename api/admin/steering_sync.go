package admin

import (
	"context"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A loop of syncs must not push decisions out of the audit log (I16). On each node, a caller's syncs write syncBurst
// records, and then one each syncRefill.
const (
	syncBurst  = 100
	syncRefill = 10 * time.Minute
)

// requestPoll executes a sync. Beyond its caller's quota, it polls without an audit record, as for a waiting client.
// Lifting a hold is a decision and needs its record, so that is refused beyond a quota of its own.
func (s *environments) requestPoll(ctx context.Context, r *pb.SyncEnvironmentRequest) (fsm.Result, *fsm.State, error) {
	execute := func(audited bool) (fsm.Result, *fsm.State, error) {
		poll := &pb.RequestPoll{Environment: r.GetEnvironment(), LiftHold: r.GetLiftHold(), Automatic: !audited}
		payload := &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: poll}}
		return s.execute(ctx, change{requestID: r.GetRequestId(), actor: r.GetActor(), payload: payload})
	}
	_, audited := s.auditedSyncs.Take(fmt.Sprint(r.GetLiftHold(), " ", identityOf(ctx).quotaKey()))
	if r.GetLiftHold() && !audited {
		message := fmt.Sprintf("you have lifted holds too often, and may now do that once in %.0f minutes; a sync without it still works", syncRefill.Minutes())
		return fsm.Result{}, nil, &problem{failure: Exhausted, reason: codeTooManySyncs, message: message}
	}
	result, state, err := execute(audited)
	if isReusedID(err) && !r.GetLiftHold() { // the first attempt may have been on the other side of the quota (I3)
		return execute(!audited)
	}
	return result, state, err
}
