package check

import (
	"bytes"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// logs checks that the nodes have the same committed entries in raft's log (I11), that each term had one leader
// (I15), and that no node crashed.
func logs(v *Verdict, e *Evidence) {
	for i := uint64(1); i <= e.Committed; i++ {
		var first *Node
		for _, n := range e.Nodes {
			entry, ok := n.Log[i]
			if !ok {
				continue
			}
			if first == nil {
				first = n
				continue
			}
			if other := first.Log[i]; entry.Term != other.Term || entry.Sum != other.Sum || entry.Type != other.Type {
				v.fail("I11", "entry %d is of term %d at %s and of term %d at %s", i, other.Term, first.ID, entry.Term, n.ID)
			}
		}
	}
	leaders := map[string]string{} // by term
	for _, n := range e.everyNode() {
		err := n.scan(func(line []byte) {
			if bytes.Contains(line, []byte(logtext.FastFailover)) {
				v.FastFailovers++
			}
			if term, ok := v.loggedValue(line, logtext.LeadershipWon, "term"); ok {
				if other := leaders[term]; other != "" && other != n.ID {
					v.fail("I15", "%s and %s both led term %s", other, n.ID, term)
				}
				leaders[term] = n.ID
			}
			if bytes.Contains(line, []byte(logtext.LostActivation)) { // no fault reverts a disk
				v.fail("I3", "%s: %s", n.ID, bytes.TrimSpace(line))
			}
			if bytes.HasPrefix(line, []byte("panic:")) || bytes.HasPrefix(line, []byte("fatal error:")) || bytes.Contains(line, []byte(logtext.Halted)) {
				v.fail("crash", "%s: %s", n.ID, bytes.TrimSpace(line))
			}
		})
		if err != nil {
			v.fail("history", "%s: %v", n.ID, err)
		}
	}
	v.Elections = len(leaders)
}

// loggedValue returns the value of a key, if a log line has the given message. A missing key is a finding, because the
// caller's check would otherwise see nothing.
func (v *Verdict) loggedValue(line []byte, message, key string) (string, bool) {
	_, attributes, found := bytes.Cut(line, []byte(message))
	if !found {
		return "", false
	}
	for attribute := range bytes.FieldsSeq(attributes) {
		if value, ok := bytes.CutPrefix(attribute, []byte(key+"=")); ok {
			return string(value), true
		}
	}
	v.fail("history", "this log line lacks the key %q: %s", key, bytes.TrimSpace(line))
	return "", false
}

// hashes checks I11: every node had the same state at the index at which the round ended, and its snapshot and log
// lead to that state again.
func hashes(v *Verdict, e *Evidence) {
	for _, end := range e.Round.Ends {
		if end.Hash != e.Round.Ends[0].Hash {
			v.fail("I11", "at index %d %s has the state %.8s and %s %.8s", end.Index, e.Round.Ends[0].Node, e.Round.Ends[0].Hash, end.Node, end.Hash)
		}
		n := e.node(end.Node)
		if n == nil {
			v.fail("history", "%s is unknown", end.Node)
			continue
		}
		if n.Ended != "" && n.Ended != end.Hash {
			v.fail("I11", "%s said its state at index %d was %.8s, its files lead to %.8s", n.ID, end.Index, end.Hash, n.Ended)
		}
	}
	newest := e.State()
	for _, n := range e.Nodes {
		if n.State.Index() == newest.Index() && n.State.Hash() != newest.Hash() {
			v.fail("I11", "the files of two nodes lead to different states at index %d", newest.Index())
		}
	}
}

func (e *Evidence) node(id string) *Node {
	for _, n := range e.Nodes {
		if n.ID == id {
			return n
		}
	}
	return nil
}

// audits checks I16: the audit chain is unbroken, and its records belong to commands in the log.
func audits(v *Verdict, e *Evidence) {
	for _, n := range e.Nodes {
		if found := fsm.VerifyAudit(n.State); !found.Intact {
			v.fail("I16", "%s: the audit chain is broken at record %d", n.ID, found.BrokenAt)
		}
		var last uint64
		for r := range n.State.Audit(0) {
			if r.Index < last {
				v.fail("I16", "%s: record %d is of index %d, after one of index %d", n.ID, r.Sequence, r.Index, last)
			}
			last = r.Index
			if entry, ok := n.Log[r.Index]; ok && entry.Type != raft.LogCommand {
				v.fail("I16", "%s: record %d is of entry %d, which is no command", n.ID, r.Sequence, r.Index)
			}
		}
	}
}

func byReturn(calls []history.Call) []history.Call {
	return slices.SortedFunc(slices.Values(calls), func(a, b history.Call) int { return int(a.Returned - b.Returned) })
}

func byCall(calls []history.Call) []history.Call {
	return slices.SortedFunc(slices.Values(calls), func(a, b history.Call) int { return int(a.Called - b.Called) })
}
