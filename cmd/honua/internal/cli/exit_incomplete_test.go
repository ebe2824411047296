package cli

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/client"
)

func TestIncompleteKeepsItsMessageTheHintsAndTheExitCode(t *testing.T) {
	cause := &client.Error{RequestID: "r1", Outcome: client.Unknown, Reason: errors.New("no result")}
	err := Incomplete(cause, "the key is saved in %s, but the call failed", "prod")
	var stderr strings.Builder
	NewSession(strings.NewReader(""), io.Discard, &stderr, func(string) string { return "" }).Report(err)
	want := "Error: the key is saved in prod, but the call failed: " + cause.Error() + "\nRun the same command again"
	if !strings.HasPrefix(stderr.String(), want) || ExitCode(err) != ExitUnknown {
		t.Errorf("exit code %d, and %q; want %q", ExitCode(err), &stderr, want)
	}
}
