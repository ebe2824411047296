package acceptance

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

var growthCommits = flag.Int("commits", 30, "how many commits TestNodeDoesNotGrowWithCommits deploys")

// With -v, this prints a node's live heap and disk use ten times. docs/architecture.md has the bounds of what grows.
func TestNodeDoesNotGrowWithCommits(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Nodes: 1, PollSeconds: 30, Policies: map[string]harness.Section{development: unattended()},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["GitOps"].(harness.Section)["HistoryLimit"] = 10
			delete(settings, "Serilog")
		},
		// The live heap is derived from the collector's target, which a busy node raises unless GOGC is set.
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(command.Environ(), "GOGC=100")
			return command
		},
	})
	n := c.Nodes[0]
	var heaps []int
	for i := 1; i <= *growthCommits; i++ {
		c.Repo.WriteCities(development, fmt.Sprint("Aosta ", i), 10)
		commit := c.Repo.Commit("Feed")
		if _, err := c.Client().Environments().SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{Environment: development}); err != nil {
			t.Fatal(err)
		}
		c.AwaitServed(development, commit)
		if i%max(*growthCommits/10, 1) != 0 {
			continue
		}
		target, err := n.Metric(t.Context(), "go_memstats_next_gc_bytes") // twice the heap that survived the last collection
		if err != nil {
			t.Fatal(err)
		}
		heaps = append(heaps, int(target/2))
		files, sizes := diskUse(filepath.Join(n.Dir, "cluster"))
		t.Logf("%d commits: live heap %.1f MiB, %d data files, bytes on disk %v", i, target/2/(1<<20), files["data"], sizes)
		for folder, limit := range map[string]int{"bundles": 15, "index": 15, "snapshots": 8} {
			if files[folder] > limit {
				t.Errorf("after %d commits, %s has %d files", i, folder, files[folder])
			}
		}
	}
	// The audit log and the request cache grow until they are full. The rest is for buffers that a collection finds in use.
	allowed := *growthCommits/2*(4<<10) + 8<<20
	if grown := heaps[len(heaps)-1] - heaps[len(heaps)/2]; grown > allowed {
		t.Errorf("the live heap grew by %d bytes in the second half", grown)
	}
}

// diskUse returns the number and the size of the files below each entry of a directory, ignoring those that vanish.
func diskUse(directory string) (files map[string]int, sizes map[string]int64) {
	files = map[string]int{}
	sizes = map[string]int64{}
	_ = fs.WalkDir(os.DirFS(directory), ".", func(path string, _ fs.DirEntry, _ error) error {
		if info, err := os.Stat(filepath.Join(directory, path)); err == nil && !info.IsDir() {
			top, _, _ := strings.Cut(path, "/")
			files[top]++
			sizes[top] += info.Size()
		}
		return nil
	})
	return files, sizes
}
