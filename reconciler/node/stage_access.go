package node

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// checkAccess returns the reason why this node could not keep what a deployment says about access, or nil. A rollback is
// never refused: it is for emergencies, and publishes nothing that is private.
func (n *Node) checkAccess(environment string, op *fsm.Operation, model *model.Model) error {
	if op.Kind != fsm.Deploy {
		return nil
	}
	if problems := model.WithoutAuth(); len(problems) > 0 && !n.config.IdentifiesReaders {
		return problems[0]
	}
	version, err := n.version(environment, op.Digest)
	if err != nil {
		return err
	}
	ignored := version.Ignored
	if ignored.Message == "" {
		return nil
	}
	ignored.Message = "would be ignored, because an earlier release read this commit: " +
		"upgrade all nodes, run `honua cluster finish-upgrade`, and commit again"
	return ignored
}
