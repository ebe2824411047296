//go:build linux

package clusterapply

import (
	"os"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func TestUploadReplacesAnyEarlierFileButNotItsOwnCopy(t *testing.T) {
	h := newLocalHost(t)
	m := h.locked().machines["n1"]
	target := h.path("honua.upload")
	// A killed run has left a link to the binary that the node runs.
	h.standIn("honua", "exit 0")
	installed := string(must(os.ReadFile(h.path("honua"))))
	if err := os.Link(h.path("honua"), target); err != nil {
		t.Fatal(err)
	}
	for _, script := range []string{"exit 0 # first", "exit 0 # second"} {
		h.standIn("source", script)
		content := must(os.ReadFile(h.path("source")))
		binary := &Binary{Path: h.path("source"), Digest: nodearchive.Digest(content)}
		if err := m.upload(t.Context(), binary, target); err != nil {
			t.Fatal(err)
		}
		binary.Path = h.path("missing") // so a second transfer would fail
		err := m.upload(t.Context(), binary, target)
		if got, _ := os.ReadFile(target); err != nil || string(got) != string(content) {
			t.Errorf("the host has %q, want %q: %v", got, content, err)
		}
	}
	if got := string(must(os.ReadFile(h.path("honua")))); got != installed {
		t.Errorf("the node's binary is now %q", got)
	}
}
