package leader

import (
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
)

// codeImportFailed means that the leader's machine failed to import a commit's data. That is no verdict on the commit, so
// the next poll tries again.
const codeImportFailed = "import_failed"

// importError returns the first failure of this machine in the result of a comparison, or nil.
func importError(layers []plans.LayerData) error {
	for _, data := range layers {
		if data.ImportError != nil {
			return fmt.Errorf("layer %s: %w", data.Layer.ID, data.ImportError)
		}
	}
	return nil
}

// isShortage reports whether an import lacked memory or disk space.
func isShortage(err error) bool {
	return errors.Is(err, dataset.ErrKilled) || errors.Is(err, dataset.ErrNoRoom)
}

// notImported returns a placeholder candidate for the same commit, which carries the import error.
func (c *Candidate) notImported(err error) Candidate {
	return Candidate{
		Environment: c.Environment, Branch: c.Branch, Commit: c.Commit, BasedOn: c.BasedOn,
		Code: codeImportFailed, Err: errorText(err),
	}
}

// holdLifted reports whether a candidate's failed checks were recorded, and someone has lifted the hold since. The poll
// that was requested with that evaluates them again.
func (c *Candidate) holdLifted(state *fsm.State, env *fsm.Environment) bool {
	return c.ReasonCode == fsm.ReasonCheckFailed && state.DeploymentByDigest(env.Name, c.Commit, c.Digest) != nil && !c.settled(state, env)
}
