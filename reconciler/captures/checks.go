package captures

import (
	"context"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// keepPublished lets a deployment that only adds checks keep the published capture, if that passes them. The database is then
// not needed. Otherwise it returns false, and the deployment gets its own capture: the table may have moved on with its checks.
func (t *tenure) keepPublished(ctx context.Context, on *target) (bool, error) {
	if !on.unchecked {
		return false, nil
	}
	state := t.config.Store.State()
	published := state.Capture(on.record(state).Published())
	if published == nil {
		return false, nil
	}
	comparison, err := t.compare(ctx, state, on, rowsOf(published))
	if err != nil || len(comparison.GetProblems()) > 0 {
		return false, err
	}
	m := &pb.RecordRead{Fence: on.fence(state), PassesChecksOf: on.owner}
	err = t.propose(ctx, &pb.Payload{Command: &pb.Payload_RecordRead{RecordRead: m}})
	return err == nil, err
}
