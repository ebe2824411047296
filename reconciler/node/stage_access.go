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

// onlyNarrows reports whether a version revokes some of the access that the active version grants, and adds none. Such a
// change can be as urgent as a rollback, so it must not be blocked by an unchanged layer that is already broken.
func (n *Node) onlyNarrows(environment string, model *catalog.Model) bool {
	active, release, found := n.config.Registry.Current(environment)
	if !found {
		return false
	}
	defer release()
	restrictions, known := n.Restrictions(environment, active.Digest())
	return known && catalog.OnlyNarrows(active.Model().Restricted(restrictions), model)
}
