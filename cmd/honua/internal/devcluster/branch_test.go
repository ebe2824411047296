package devcluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestDevFollowsTheBranchOfALinkedWorkingTree(t *testing.T) {
	t.Setenv(envFakeNode, "ready")
	first := t.TempDir()
	linked := t.TempDir()
	git := func(dir string, args ...string) string {
		out, err := exec.Command("git", append([]string{"-C", dir}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return string(out)
	}
	if _, err := newrepo.Create(first, newrepo.Author{Name: "ada", Email: "ada@example.org"}, scaffold.Files); err != nil {
		t.Fatal(err)
	}
	git(first, "worktree", "add", "-b", "trunk", linked)
	folder := filepath.Join(linked, "maps")
	if err := os.MkdirAll(filepath.Join(folder, "environments"), 0o755); err != nil {
		t.Fatal(err)
	}
	o := freePorts(t, Options{Nodes: 1, Dir: filepath.Join(linked, "cluster"), Repo: folder, Environments: []string{"staging", "production"}})
	d := startDev(t, o, RestartPolicy{Never: true})
	for i, branch := range []string{"trunk", "feature/wells"} {
		git(linked, "checkout", "-B", branch)
		eventually(t, "ready on "+branch, func() bool { return strings.Count(d.out.String(), "\nready: 1 node serves") == i+1 })
		loaded, err := config.Load(filepath.Join(d.dir, "node1", "appsettings.json"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if g := loaded.GitOps; g.Watcher.Branch != branch || g.Directory != "maps" || len(g.Environments) != 2 || loaded.API.DefaultEnvironment != "staging" {
			t.Errorf("on %s: %+v", branch, g)
		}
	}
	d.says(t, "environments/staging is not on the branch trunk")
	d.stop(t)
	if out := d.out.String(); !strings.Contains(out, "stopping 1 node\n") {
		t.Errorf("the output does not report the shutdown:\n%s", out)
	}
	if status := git(linked, "status", "--porcelain"); status != "" {
		t.Errorf("the cluster's files would be committed:\n%s", status)
	}
}

func TestDevAsksForAFirstCommit(t *testing.T) {
	repo := t.TempDir()
	if out, err := exec.Command("git", "init", repo).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	d := startDev(t, freePorts(t, Options{Nodes: 1, Dir: t.TempDir(), Repo: repo, Environments: []string{"development"}}), RestartPolicy{Never: true})
	if err := wait.Receive(t, d.ended); err == nil || !strings.Contains(err.Error(), "has no commit yet") {
		t.Error(err)
	}
}

func TestReasonsOfANodeAreShownAsSentences(t *testing.T) {
	body := map[string]any{"reasons": []any{map[string]any{"code": "git-unavailable", "message": "the repository cannot be read"}}}
	if got := notReadyReasons(body); got != "the repository cannot be read" {
		t.Error(got)
	}
}

func TestSuggestedCommandsNameAllNodes(t *testing.T) {
	layout, err := NewLayout(Options{Nodes: 3, Dir: t.TempDir(), Environments: []string{"production"}, BaseHTTP: DefaultBaseHTTP, BasePort: DefaultBasePort}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	New(layout, Config{Executable: "honua"}).next(&out)
	commands := strings.Count(out.String(), "  honua ")
	if commands == 0 || strings.Count(out.String(), " --address 127.0.0.1:7700,127.0.0.1:7710,127.0.0.1:7720\n") != commands {
		t.Error(out.String())
	}
}
