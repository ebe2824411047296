package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
)

// prepareRequest returns the copy of an incoming request that Raft gets, or the request itself.
func (n *Node) prepareRequest(command any) any {
	switch request := command.(type) {
	case *raft.AppendEntriesRequest:
		n.haltIfOverwritten(request)
		prepared := *request
		n.disk.PrepareAppend(&prepared)
		return &prepared
	case *raft.RequestPreVoteRequest:
		prepared := *request
		prepared.ID = n.candidateID(request.ID, request.LastLogTerm, request.LastLogIndex)
		return &prepared
	case *raft.RequestVoteRequest:
		prepared := *request
		prepared.ID = n.candidateID(request.ID, request.LastLogTerm, request.LastLogIndex)
		return &prepared
	}
	return command
}

// haltIfOverwritten halts the node if a leader replaces an entry that it has applied, which only a cluster with reverted
// disks does. Raft would apply the later entries to the state of the lost history, and that could hide a lost decision (I3).
func (n *Node) haltIfOverwritten(request *raft.AppendEntriesRequest) {
	state := n.store.State()
	overwrites := func(entry *raft.Log) bool { return entry.Index <= state.Index() && entry.Term > state.Meta().Term }
	if !slices.ContainsFunc(request.Entries, overwrites) || n.applier.Err() != nil {
		return
	}
	if r := n.group.Raft(); r == nil || request.Term < r.CurrentTerm() { // a deposed leader may lack committed entries
		return
	}
	err := fmt.Errorf("%w: the leader of term %d lacks entries that this node has applied, up to index %d", errDiverged, request.Term, state.Index())
	_ = n.applier.Halt(errors.Join(err, identity.Quarantine.Set(n.cfg.DataDirectory, err.Error())))
}

// candidateID returns the id under which Raft sees a candidate. Raft refuses one that is no voter in this node's log, but a
// newer log can have the promotion that this node has missed. A connected majority would then elect nobody (I14). Such a
// candidate gets the id of a known voter, which Raft uses for nothing else: it stores a vote under the process's name.
func (n *Node) candidateID(id []byte, lastTerm, lastIndex uint64) []byte {
	var own logEnd
	own.term, own.index = n.disk.LastEntry()
	voters := n.group.Voters()
	hasNewerLog := compareLogs(logEnd{term: lastTerm, index: lastIndex}, own) > 0
	if !hasNewerLog || len(voters) == 0 || slices.Contains(voters, string(id)) {
		return id
	}
	return []byte(voters[0])
}

// restoreFailed halts the node, unless it is leaving Raft because of a failed write.
func (n *Node) restoreFailed(err error) {
	if n.disk.Failure() == nil {
		_ = n.applier.Halt(fmt.Errorf("the leader's snapshot cannot be restored: %w: restart the node", err))
	}
}
