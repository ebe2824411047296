package gitsync

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

func firstCommit(files map[string]string) FirstCommit {
	first := FirstCommit{
		Branch: "main", Message: "First\n", Author: "Ada", Email: "ada@example.com",
		When: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC), Files: map[string][]byte{},
	}
	for path, content := range files {
		first.Files[path] = []byte(content)
	}
	return first
}

// readLocal reads as the first call of a command does.
func readLocal(ctx context.Context, dir string, request Request, limits Limits) (*Result, error) {
	store, _ := request.Store.(LocalStore)
	return NewLocal(dir, limits, store).Read(ctx, request.Commit, request.Environment, request.Selector)
}

func TestLocalReadsNoHistory(t *testing.T) {
	origin := newOrigin(t)
	parent := strings.TrimSpace(gitserver.Git(t, origin, "rev-parse", "HEAD~1"))
	object := filepath.Join(origin, ".git", "objects", parent[:2], parent[2:])
	must(t, os.Remove(object))
	must(t, os.WriteFile(object, []byte("reading this commit fails"), 0o600))
	result, err := NewLocal(origin, Limits{}, &memoryStore{}).Read(t.Context(), "HEAD", "production", listSelector{})
	must(t, err)
	if len(result.Files) != 3 || len(result.Contributors) > 0 {
		t.Errorf("files %v, contributors %v", paths(result.Files), result.Contributors)
	}
}

func TestLocalHashesEachDataFileOnce(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "config")
	const list = "plain.csv converted.csv"
	_, err := InitRepository(dir, firstCommit(map[string]string{
		productionList: list, "environments/staging/list": list, ".gitattributes": "converted.csv text", "plain.csv": "a\n", "converted.csv": "b\n",
	}))
	must(t, err)
	gitserver.Git(t, dir, "commit", "-q", "--allow-empty", "-m", "Second")
	must(t, writeFile(dir, "converted.csv", []byte("c\r\n")))
	store := &memoryStore{}
	local := NewLocal(dir, Limits{}, store)
	read := func(revision string, converted, plain string) {
		t.Helper()
		for _, environment := range []string{"production", "staging", "production"} {
			result, err := local.Read(t.Context(), revision, environment, listSelector{})
			must(t, err)
			if files := result.Files; len(files) != 3 || files[0].SHA256 != sum(converted) || files[2].SHA256 != sum(plain) {
				t.Fatalf("%s at %q: %+v", environment, revision, files)
			}
		}
	}
	read("HEAD", "b\n", "a\n")
	read("HEAD~1", "b\n", "a\n")
	read("", "c\n", "a\n")
	must(t, writeFile(dir, "plain.csv", []byte("edited\n")))
	read("", "c\n", "edited\n")
	if diff := cmp.Diff([]string{"b\n", "a\n", "c\n", "a\n", "edited\n"}, store.puts); diff != "" || store.links != 2 {
		t.Errorf("%d files stay in place; want the two versions of plain.csv\n%s", store.links, diff)
	}
}

func TestOffline(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "config")
	metadata := "environments/production/metadata.json"
	commit, err := InitRepository(dir, firstCommit(map[string]string{
		metadata: "{}", "environments/common/shared-config.json": "{}", ".gitops/deployment-policy.yaml": "p", "README.md": "r",
	}))
	must(t, err)
	if got, err := (localHead{dir: dir}).Head(t.Context(), "main", protocol.Login{}); err != nil || got != commit {
		t.Errorf("head %s, %v, want %s", got, err, commit)
	}
	gitserver.Git(t, dir, "fsck", "--strict")
	gitserver.Git(t, dir, "diff", "--exit-code", "HEAD")

	must(t, os.WriteFile(filepath.Join(dir, metadata), []byte("changed"), 0o600))
	onDisk, err := readLocal(t.Context(), dir, Request{Environment: "production"}, Limits{})
	must(t, err)
	files := onDisk.Files
	policy := onDisk.Policy
	if string(policy) != "p" || len(files) != 2 || string(files[1].Content) != "changed" {
		t.Errorf("working tree: %v %q", paths(files), policy)
	}
	for _, revision := range []string{"HEAD", "main", commit, commit[:10]} {
		result, err := readLocal(t.Context(), dir, Request{Commit: revision, Environment: "production"}, Limits{})
		must(t, err)
		want := []File{{Path: "environments/common/shared-config.json", Content: []byte("{}")}, {Path: metadata, Content: []byte("{}")}}
		if diff := cmp.Diff(want, result.Files); diff != "" || result.Commit.SHA != commit {
			t.Errorf("%s: %s", revision, diff)
		}
	}
	gitserver.Git(t, dir, "commit", "-qam", "Second")
	if result, err := readLocal(t.Context(), dir, Request{Commit: "HEAD~1", Environment: "production"}, Limits{}); err != nil || result.Commit.SHA != commit {
		t.Errorf("HEAD~1: %v", err)
	}
	if _, err := readLocal(t.Context(), dir, Request{Commit: "nothing", Environment: "production"}, Limits{}); !errors.Is(err, ErrConfig) {
		t.Errorf("no such revision: %v", err)
	}
	if _, err := readLocal(t.Context(), t.TempDir(), Request{Commit: "HEAD", Environment: "production"}, Limits{}); !errors.Is(err, ErrConfig) {
		t.Errorf("no repository: %v", err)
	}
	if _, err := readLocal(t.Context(), dir, Request{Environment: "nowhere"}, Limits{}); !errors.Is(err, ErrConfig) {
		t.Errorf("no environment: %v", err)
	}
	must(t, os.Symlink("metadata.json", filepath.Join(dir, "environments/production/link")))
	if _, err := readLocal(t.Context(), dir, Request{Environment: "production"}, Limits{}); !errors.Is(err, ErrRejectedTree) {
		t.Errorf("a link: %v", err)
	}
}

// If InitRepository fails, it changes nothing in the folder.
func TestInitRepositoryRefuses(t *testing.T) {
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "README.md"), []byte("mine"), 0o600))
	for name, first := range map[string]FirstCommit{
		"existing file": firstCommit(map[string]string{"README.md": "x", "a": "y"}),
		"outside":       firstCommit(map[string]string{"../x": "y", "a": "y"}),
		"branch":        {Branch: "a b"},
	} {
		if _, err := InitRepository(dir, first); !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("%v %v", entries, err)
	}
	if _, err := InitRepository(dir, firstCommit(map[string]string{"a": "y"})); err != nil {
		t.Errorf("beside other files: %v", err)
	}
	if _, err := InitRepository(dir, firstCommit(map[string]string{"b": "y"})); !errors.Is(err, ErrConfig) {
		t.Errorf("twice: %v", err)
	}
}

func TestOriginOf(t *testing.T) {
	for text, want := range map[string]string{
		"[remote \"origin\"]\n\turl = https://example.com/r\n":                                            "https://example.com/r",
		"[remote \"other\"]\n\turl = https://other\n[remote  \"origin\"]\nfetch = x\nurl=git@host:path\n": "git@host:path",
		"[remote \"origin\"]\n\turl = \"/srv/config\"\n":                                                  "file:///srv/config",
		"[core]\n\tbare = false\n":                                                                        "",
	} {
		dir := t.TempDir()
		must(t, os.MkdirAll(filepath.Join(dir, ".git", "objects"), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, ".git", "config"), []byte(text), 0o600))
		got, err := originOf(dir)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", text, got, err)
		}
	}
	if _, err := originOf(t.TempDir()); !errors.Is(err, ErrUnavailable) {
		t.Errorf("no repository: %v", err)
	}
}

// A shallow clone, as build servers make it, can be read. An older revision fails with the command that fetches it.
func TestShallowClone(t *testing.T) {
	s := newSite(t)
	s.repo.Commit(gitserver.Change{Files: sample(nil)})
	tip := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"x": ""})})
	clone := filepath.Join(t.TempDir(), "clone")
	gitserver.Git(t, s.root, "clone", "-q", "--depth", "1", s.fileURL(), clone)
	result, err := readLocal(t.Context(), clone, Request{Commit: "HEAD", Environment: "production"}, Limits{})
	must(t, err)
	if result.Commit.SHA != tip || len(result.Files) != 4 {
		t.Errorf("%s, %d files", result.Commit.SHA, len(result.Files))
	}
	first := strings.TrimSpace(gitserver.Git(t, s.repo.Dir, "rev-parse", "main~1"))
	s.repo.Commit(gitserver.Change{Branch: "topic", Files: sample(nil)})
	for revision, command := range map[string]string{
		"HEAD~1": "fetch --unshallow", first: "fetch --unshallow", "origin/topic": "fetch --unshallow origin topic:refs/remotes/origin/topic",
		"origin/v2026":    "fetch --unshallow origin v2026:refs/remotes/origin/v2026",
		"origin/v2026~2^": "fetch --unshallow origin v2026:refs/remotes/origin/v2026",
	} {
		if _, err := readLocal(t.Context(), clone, Request{Commit: revision, Environment: "production"}, Limits{}); err == nil || !strings.HasSuffix(err.Error(), "run git -C "+clone+" "+command) {
			t.Errorf("%s: %v", revision, err)
		}
	}
	gitserver.Git(t, clone, "fetch", "-q", "--unshallow", "origin", "topic:refs/remotes/origin/topic")
	for _, revision := range []string{"HEAD~1", first, "origin/topic"} {
		if _, err := readLocal(t.Context(), clone, Request{Commit: revision, Environment: "production"}, Limits{}); err != nil {
			t.Errorf("%s, after the command: %v", revision, err)
		}
	}
}

// A policy file with another name is refused. If it were ignored, every change
// would pass without approval.
func TestMisnamedPolicyIsRefused(t *testing.T) {
	for _, name := range []string{"deployment-policy.yml", "Deployment-Policy.yaml", "deployment-policy.json"} {
		dir := filepath.Join(t.TempDir(), "config")
		_, err := InitRepository(dir, firstCommit(map[string]string{"environments/production/metadata.json": "{}", ".gitops/" + name: "p"}))
		must(t, err)
		_, onDisk := readLocal(t.Context(), dir, Request{Environment: "production"}, Limits{})
		_, inGit := readLocal(t.Context(), dir, Request{Commit: "HEAD", Environment: "production"}, Limits{})
		for where, err := range map[string]error{"files": onDisk, "commit": inGit} {
			if rejected, ok := errors.AsType[*RejectedTreeError](err); !ok || rejected.Path != ".gitops/"+name || !strings.Contains(rejected.Reason, "deployment-policy.yaml") {
				t.Errorf("%s, %s: %v", name, where, err)
			}
		}
	}
}
