package cluster

import (
	"log/slog"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/fsm"
)

// offlineNode returns a node that never runs, for what it decides without others. changes run before its parts are created.
func offlineNode(changes ...func(*Node)) *Node {
	n := &Node{
		cfg: Config{NodeID: "a", ClusterName: "gis"}, log: slog.New(slog.DiscardHandler), store: fsm.NewStore(fsm.New()),
		identity: identity.Of(identity.Directory{Incarnation: "1", ClusterID: "ours"}, identity.Lineage{}),
	}
	for _, change := range changes {
		change(n)
	}
	n.assemble()
	return n
}

// nodeWithLineage returns a node that does not run, on a data directory of its own, with this lineage.
func nodeWithLineage(t *testing.T, lineage identity.Lineage) *Node {
	t.Helper()
	n := offlineNode()
	n.cfg.DataDirectory = t.TempDir()
	var err error
	n.identity, err = identity.Open(n.cfg.DataDirectory, false)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.identity.Update(func(d *identity.Directory) { d.ClusterID = "ours" }); err != nil {
		t.Fatal(err)
	}
	if err := n.identity.UpdateLineage(func(l *identity.Lineage) { lineage.Incarnation, *l = l.Incarnation, lineage }); err != nil {
		t.Fatal(err)
	}
	return n
}

func names(replies peerStates) (ids []string) {
	for id := range replies {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}
