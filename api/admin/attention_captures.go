package admin

import (
	"bytes"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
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

// uncapturedSources returns the data sources whose key capture has no effect, because the active version was deployed before
// the cluster knew it.
func uncapturedSources(state *fsm.State, e *fsm.Environment) (ids []string) {
	if e.Active == nil || len(capture.Published(state, e.Name)) > 0 {
		return nil
	}
	active, err := bundleOf(state, e.Active.Digest)
	if err != nil || active == nil || active.Dialect >= format.DialectCaptures {
		return nil
	}
	if !slices.ContainsFunc(active.Files, func(f catalog.File) bool { return bytes.Contains(f.Content, []byte("capture")) }) {
		return nil
	}
	model := active.Parse(e.Name).Model
	if model == nil {
		return nil
	}
	for _, source := range model.DataSources {
		if value := string(source.Extra["capture"]); !slices.Contains([]string{"", "null", "false"}, value) {
			ids = append(ids, source.ID)
		}
	}
	return ids
}
