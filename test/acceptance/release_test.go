package acceptance

import (
	"bytes"
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A binary that is built as releases are has no code of the chaos tests, which can end a node in a window of the code:
// the binary does not contain any of the names that control it.
func TestTheReleaseHasNothingOfTheChaosTests(t *testing.T) {
	content, err := os.ReadFile(harness.Binary(t))
	if err != nil {
		t.Fatal(err)
	}
	names := []string{"HONUA_FAILPOINT_FILE"}
	for _, window := range failpoint.Windows() {
		names = append(names, string(window))
	}
	for _, name := range names {
		if bytes.Contains(content, []byte(name)) {
			t.Errorf("the binary contains %q", name)
		}
	}
	if !bytes.Contains(content, []byte("HONUA_ADDRESS")) {
		t.Error("the search does not find what is there")
	}
}
