package client

import (
	"strings"
	"testing"
)

// An empty or short commit would match one that the caller did not mean.
func TestWaitForCommitRefusesItsArguments(t *testing.T) {
	for _, test := range []struct{ environment, commit, want string }{
		{"", "abcd", "no environment"},
		{"production", "", "not a commit"},
		{"production", "abc", "not a commit"},
		{"staging", "abxcd", "not a commit"},
	} {
		if _, err := new(Client).WaitForCommit(t.Context(), test.environment, test.commit, nil); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
