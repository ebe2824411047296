package cluster

import (
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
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

// foundCluster initialises a new cluster in the store of an offline node, and enables the newest format.
func foundCluster(t *testing.T, n *Node) {
	t.Helper()
	settings := &pb.SettingsValue{
		PollIntervalMs: 30_000,
		Environments:   []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{}}},
	}
	first := &pb.InitCluster{ClusterId: "ours", SettingsDigest: "file-1", Settings: settings}
	for i, payload := range []*pb.Payload{
		{Command: &pb.Payload_InitCluster{InitCluster: first}},
		raiseFormatCommand(0, fsm.FormatVersion, nil).Payload,
	} {
		data, err := fsm.Encode(fsm.Header{Proposer: n.cfg.NodeID, Term: 1, ProposedAt: 1}, payload)
		if err != nil {
			t.Fatal(err)
		}
		result, err := n.store.Apply(fsm.Entry{Index: uint64(i + 1), Term: 1, Data: data})
		if err := errors.Join(err, result.Err()); err != nil {
			t.Fatal(err)
		}
	}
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
	if err := n.identity.UpdateLineage(func(l *identity.Lineage) {
		lineage.Incarnation = l.Incarnation
		*l = lineage
	}); err != nil {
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
