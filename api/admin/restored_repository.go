package admin

import (
	"math"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/attention"
)

// repositoryConflict returns both URLs if a new cluster follows another repository than its backup did, and nobody has
// chosen one since. Either may be the abandoned one. It returns nil otherwise.
func repositoryConflict(state *fsm.State) *attention.RepositoryConflict {
	if state.Meta().Epoch <= 1 { // never restored
		return nil
	}
	for r := range state.AuditBack(math.MaxUint64) {
		switch {
		case r.Action == "settings.set" && r.Detail == "": // a change in the nodes' files lists its keys, and is no decision
			return nil
		case r.Action != "settings.repository_kept":
		case r.Object == state.Settings().RepositoryURL:
			return &attention.RepositoryConflict{Followed: r.Object, InBackup: r.Detail}
		default:
			return nil
		}
	}
	return nil
}
