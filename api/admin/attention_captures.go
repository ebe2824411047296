package admin

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// outdatedTables returns the captured tables that are behind their database, or serve a capture from before an erasure.
func outdatedTables(state *fsm.State, e *fsm.Environment) (list []*pb.CapturedTable) {
	for t := range state.CapturedTables(e.Name) {
		if capture.LagOf(state, t).Reason != "" || state.Erased(state.Capture(t.Published())) {
			list = append(list, capturedTableMessage(state, t))
		}
	}
	return list
}
