package admin

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// headTimeout is how long a restore waits for the leader to read the heads. A resume that came first would publish what they hide.
const headTimeout = 3 * time.Second

// addRestoredAccess says which restored layers stay private, and which ones a resume would publish (I40).
func (s *clusters) addRestoredAccess(ctx context.Context, response *pb.RestoreSnapshotResponse) {
	ctx, cancel := context.WithTimeout(ctx, headTimeout)
	defer cancel()
	state, _ := s.Store.Until(ctx, func(state *fsm.State) bool { // a restore never needs Git, so any state will do
		return !slices.ContainsFunc(slices.Collect(state.Environments()), mayGetHead)
	})
	for e := range state.Environments() {
		for _, id := range keptPrivate(state, e) {
			response.KeptPrivate = append(response.KeptPrivate, e.Name+"/"+id)
		}
		for _, w := range planning.WithheldIn(e) {
			for _, column := range w.Columns {
				response.WithheldColumns = append(response.WithheldColumns, e.Name+"/"+w.Layer+"/"+column)
			}
		}
		if !e.PrivateUntilResume {
			continue
		}
		restrictions := planning.KeptRestrictions(state, e.Name)
		if s.Access.Private(state, e.Name) {
			restrictions = append(restrictions, model.PrivateByDefault)
		}
		for layer := range model.OrEmpty(activeModel(state, e)).Restricted(restrictions).Layers() {
			if !layer.Private {
				response.PublicLayers = append(response.PublicLayers, e.Name+"/"+layer.ID)
			}
		}
	}
}

// mayGetHead reports whether an environment is private for lack of a head, and no poll has failed since the restore.
func mayGetHead(e *fsm.Environment) bool {
	failed := e.PollErrorCode != "" && e.PollDone >= e.AwaitedPoll
	return e.PrivateUntilResume && !e.Retired && !failed
}
