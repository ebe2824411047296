package cluster

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
)

// I3. Only a current leader's newer entry at an applied index shows that the cluster has lost a part of its log.
func TestNodeHaltsWhenALeaderOverwritesAnAppliedEntry(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		m := l.followers()[0]
		applied := m.mustPropose("a write").Index
		state, err := m.node.Store().Wait(l.t.Context(), applied)
		if err != nil {
			t.Fatal(err)
		}
		term := m.node.Status().Term
		halts := func(leaderTerm, index, entryTerm uint64) bool {
			m.node.haltIfOverwritten(&raft.AppendEntriesRequest{Term: leaderTerm, Entries: []*raft.Log{{Index: index, Term: entryTerm}}})
			return errors.Is(m.node.Status().Fatal, errDiverged)
		}
		if halts(term+1, applied, term) {
			t.Fatal("it halts at an entry that is sent again")
		}
		if halts(term+1, state.Index()+100, term+1) {
			t.Fatal("it halts at a new entry")
		}
		if halts(term-1, applied, term+1) {
			t.Fatal("it halts at the entry of a deposed leader")
		}
		if !halts(term+1, applied, term+1) {
			t.Error("it goes on with an overwritten entry")
		}
	})
}
