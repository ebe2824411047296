package peerreport

import (
	"slices"
	"testing"
)

func TestVotersOfTheNewerLogWin(t *testing.T) {
	own := []string{"a", "b", "c"}
	peers := []string{"a", "b", "d"}
	known := VoterList{Term: 5, Index: 100, IDs: own}
	for name, test := range map[string]struct {
		known, heard VoterList
		want         []string
	}{
		"a longer log":                  {known, VoterList{5, 101, peers}, peers},
		"a shorter log":                 {known, VoterList{5, 99, peers}, own},
		"a shorter log of a later term": {known, VoterList{6, 99, peers}, peers},
		"a longer log of an older term": {known, VoterList{4, 101, peers}, own},
		"a newer log without a list":    {known, VoterList{6, 101, nil}, own},
		"the first list":                {VoterList{6, 101, nil}, VoterList{5, 99, peers}, peers},
	} {
		if got := test.known.Newer(test.heard).IDs; !slices.Equal(got, test.want) {
			t.Errorf("%s: Newer returns %q, want %q", name, got, test.want)
		}
		var table Table
		table.NoteVoters(test.known)
		table.NoteVoters(test.heard)
		if got := table.Voters().IDs; !slices.Equal(got, test.want) {
			t.Errorf("%s: the table has %q, want %q", name, got, test.want)
		}
	}
	if got := known.Newer(VoterList{5, 100, peers}).IDs; !slices.Equal(got, own) {
		t.Errorf("an equally new log replaces the list by %q", got)
	}
}
