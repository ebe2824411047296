package captures

import (
	"context"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// advice names capture rollback if rows that need approval mostly undo the last publication, and is otherwise empty. That
// happens if a read met a load halfway: the finished table then waits, while readers get the unfinished one.
func (t *tenure) advice(ctx context.Context, state *fsm.State, on *target, rows rowSet, changes []plans.LayerData, m *pb.CaptureComparison) string {
	record := on.record(state)
	published := state.Capture(record.Published())
	if on.owner != "" || published == nil || published.RollbackTo != "" || !state.CaptureNeedsApproval(on.environment, on.Name, m) {
		return ""
	}
	earlier := state.Capture(published.Base)
	if !on.ServedBy(earlier) {
		return ""
	}
	last := capture.CountsOf(published)
	for _, change := range changes {
		if change.Counts == nil || !change.Counts.Compared {
			continue
		}
		size := change.Counts.Size()
		if 2*last[strings.ToLower(change.Layer.ID)].Size() < size { // too small to explain this change, which saves a comparison
			continue
		}
		_, layer := capture.TableOf(on.active, change.Layer.ID)
		rest := t.models(ctx, on.Model(on.environment, capture.FileOf(earlier), layer), on.Model(on.environment, rows.file, layer))
		remaining := 0
		if rest.Counts != nil {
			remaining = rest.Counts.Size()
		}
		if rest.Change.Compared && 2*remaining < size {
			return fmt.Sprintf("this mostly undoes the last publication, which honua capture rollback %s -e %s --reason WHY withdraws at once",
				layer.ID, on.environment)
		}
	}
	return ""
}
