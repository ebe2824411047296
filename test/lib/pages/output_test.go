package pages

import (
	"slices"
	"testing"
)

func TestShownOutputBelongsToItsCommand(t *testing.T) {
	b := Block{Text: "$ one \\\n  more\nfirst\n\n  second\n$ two\n$ three\nthird\n"}
	for command, want := range map[string][]string{"one \\\n  more": {"first", "  second"}, "two": nil, "three": {"third"}, "four": nil} {
		if got := b.Shown(command); !slices.Equal(got, want) {
			t.Errorf("%q shows %q", command, got)
		}
	}
}

func TestShownOutputIsComparedApartFromWhatVaries(t *testing.T) {
	const output = "Leader node2, term 3\nnode1 follower\nnode2 leader\nprod   Healthy   1a2b3c4   prod-20270102-030405   2027-01-02 03:04:05Z\n12 added in 0.4s\n"
	for _, test := range []struct {
		shown   []string
		missing bool
	}{
		{[]string{"Leader node1, term 2", "prod Healthy 9f8e7d6 prod-20261226-101500 2026-12-26 10:15:00Z", "12 added in 1.0s"}, false},
		{[]string{"Leader …", "…", "12 added…"}, false},
		{[]string{"node1 leader", "node2 follower"}, false},
		{[]string{"13 added in 0.4s"}, true},
		{[]string{"prod Degraded …"}, true},
		{[]string{"12 added…", "Leader …"}, true},
		{[]string{"12 added"}, true},
	} {
		if _, missing := firstMissing(test.shown, output); missing != test.missing {
			t.Errorf("%q: missing is %t", test.shown, missing)
		}
	}
}
