package node

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/content"
)

// checkAccess returns the reason why this node could not keep what a deployment says about access, or nil. A rollback is
// never refused: it is for emergencies, and publishes nothing that is private.
func (n *Node) checkAccess(environment string, op *fsm.Operation, model *catalog.Model) error {
	if op.Kind != fsm.Deploy {
		return nil
	}
	if problems := model.WithoutAuth(); len(problems) > 0 && !n.config.IdentifiesReaders {
		return problems[0]
	}
	encoded, err := n.bundles.get(op.Digest)
	if err != nil {
		return err
	}
	opened, err := content.Decode(encoded)
	if err != nil || opened.Dialect >= catalog.DialectV4 {
		return err
	}
	ignored := opened.ParseIn(catalog.DialectV4, environment).Ignored
	if ignored.Message == "" {
		return nil
	}
	ignored.Message = "would be ignored, because an earlier release read this commit: " +
		"upgrade all nodes, run `honua cluster finish-upgrade`, and commit again"
	return ignored
}
