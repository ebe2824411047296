package peerreport

import "cmp"

// VoterList has the voters that one Raft log names. A node that was away can have missed any number of replacements, so it
// goes by the list of the newest log that it hears of.
type VoterList struct {
	// Term and Index are those of the log's last entry.
	Term, Index uint64
	IDs         []string
}

// Newer returns the list of the newer log, or l if they are equally new. An empty list is older than any other.
func (l VoterList) Newer(other VoterList) VoterList {
	isNewer := cmp.Or(cmp.Compare(other.Term, l.Term), cmp.Compare(other.Index, l.Index)) > 0
	if len(other.IDs) > 0 && (isNewer || len(l.IDs) == 0) {
		return other
	}
	return l
}

// NoteVoters takes the list of a peer on this node's timeline.
func (t *Table) NoteVoters(list VoterList) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.voters = list.Newer(t.voters)
}

// Voters returns the newest list that NoteVoters was given.
func (t *Table) Voters() VoterList {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.voters
}
