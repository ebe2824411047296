package fsm

import (
	"cmp"
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxRemovedNodes limits the removals on record. A node whose record was dropped counts as expired.
const maxRemovedNodes = 1000

// removedNode is a node that an operator removed, and that has not been admitted since. Formats before 6 have none.
type removedNode struct {
	ID string
	// Index is the Raft index of the removal.
	Index uint64
}

var removedNodeCodec = codec[removedNode]{
	textField(1, func(r *removedNode) *string { return &r.ID }),
	numberField(2, func(r *removedNode) *uint64 { return &r.Index }),
}

// NodeRemoved reports whether an operator has removed a node since it was last admitted.
func (s *State) NodeRemoved(id string) bool { return tablesOf(s).removedNodes.get(id) != nil }

// recordRemoval lets every later leader tell a node that it was removed, and did not merely expire (I26).
func (c *change) recordRemoval(command *pb.RecordRemoval) (Result, error) {
	if command.GetNodeId() == "" {
		return Result{}, refuse(ClassInvalid, CodeBadNode, "a node needs an id")
	}
	c.removedNodes.put(&removedNode{ID: command.GetNodeId(), Index: c.entry.Index})
	if all := slices.Collect(c.removedNodes.all("")); len(all) > maxRemovedNodes {
		oldest := slices.MinFunc(all, func(a, b *removedNode) int { return cmp.Compare(a.Index, b.Index) })
		c.removedNodes.drop(oldest.ID)
	}
	return Result{}, nil
}
