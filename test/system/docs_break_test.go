//go:build system && slow

package system

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// The guide "Break the cluster" and the API's example work as they are written, with the real grpcurl.
func TestDocumentedFaults(t *testing.T) {
	programs := t.TempDir()
	// Without optimization, grpcurl compiles much faster. The standard library keeps the Makefile's flags, so it is cached.
	command(t, "go", "build", "-C", filepath.Join(pages.Root(t), "internal", "tools", "grpcurl"),
		"-gcflags=all=-N -l -dwarf=false", "-gcflags=std=-dwarf=false", "-buildvcs=false", "-o", programs, "tool")

	h := newHost(t, t.TempDir())
	blocks := slices.Concat(pages.Marked(t, "break"), pages.Marked(t, "grpcurl"))
	h.typeAll(blocks[:1]) // the first terminal runs the cluster
	terminal := h.shell()
	terminal.Env = append(terminal.Env, "PATH="+programs+":"+os.Getenv("PATH"))
	terminal.Wrap = append(terminal.Wrap, "timeout", "2m") // one command loops until the cluster is healthy
	for _, block := range blocks[1:] {
		for _, line := range block.Commands() {
			t.Logf("$ %s\n%s", line, h.typed(block, terminal, line))
		}
	}
}
