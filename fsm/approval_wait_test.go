package fsm_test

import (
	"strings"
	"testing"
)

func TestNewerCommitNamesOnlyTheApprovalsThatItCosts(t *testing.T) {
	// The lists have the approvals of each earlier commit. One with all three is not superseded.
	for _, test := range []struct {
		earlier []string
		want    string
	}{
		{[]string{""}, ""},
		{[]string{"ann bob"}, "the approval of ann, bob was for commit a,"},
		{[]string{"ann -ann"}, ""},
		{[]string{"ann bob eve"}, ""},
		{[]string{"ann bob eve", "bob"}, "the approval of bob was for commit b,"},
		{[]string{"ann", ""}, ""},
	} {
		l := newLab(t, environment("production", approvers(3)))
		for i, steps := range test.earlier {
			l.playApprovals(l.commit("production", "ab"[i:i+1]), steps)
		}
		got := l.deployment(l.commit("production", "newest")).AskedAgain
		if !strings.HasPrefix(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%q: got %q, want %q", test.earlier, got, test.want)
		}
	}
}
