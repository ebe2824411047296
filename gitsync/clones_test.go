package gitsync

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

const (
	cloneMetadata = "environments/production/metadata.json"
	clonePolicy   = ".gitops/deployment-policy.yaml"
)

// newOrigin returns a repository with two commits. Its production reads one data file outside environments/.
func newOrigin(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "origin")
	_, err := InitRepository(dir, firstCommit(map[string]string{
		cloneMetadata: "{\n}\n", productionList: "exports/stops.csv", "exports/stops.csv": "old\n", clonePolicy: "policy\n",
		"environments/staging/metadata.json": "{}",
	}))
	must(t, err)
	must(t, writeFile(dir, "exports/stops.csv", []byte("new\n")))
	gitserver.Git(t, dir, "commit", "-qam", "Second")
	gitserver.Git(t, dir, "config", "uploadpack.allowFilter", "true")
	return dir
}

func cloneOf(t *testing.T, origin string, flags ...string) string {
	t.Helper()
	clone := filepath.Join(t.TempDir(), "GIS [2026]")
	if !slices.Contains(flags, "--shared") {
		flags = append(flags, "--no-local")
	}
	gitserver.Git(t, origin, slices.Concat([]string{"clone", "-q"}, flags, []string{origin, clone})...)
	return clone
}

// localResult is what the commands see of a configuration.
type localResult struct {
	Files        []File
	Policy       string
	Environments []string
}

func readLocally(t *testing.T, dir, revision string) localResult {
	t.Helper()
	result, err := readLocal(t.Context(), dir, dataRequest(revision, &memoryStore{}), Limits{})
	must(t, err)
	environments, err := LocalEnvironments(t.Context(), dir, revision)
	must(t, err)
	return localResult{result.Files, string(result.Policy), environments}
}

func TestEveryKindOfCloneReadsLikeItsOrigin(t *testing.T) {
	origin := newOrigin(t)
	want := map[string]localResult{"HEAD": readLocally(t, origin, "HEAD"), "HEAD~1": readLocally(t, origin, "HEAD~1")}
	want[""] = want["HEAD"]
	hasData := slices.ContainsFunc(want[""].Files, func(f File) bool { return f.SHA256 == sum("new\n") })
	if !hasData || want[""].Policy != "policy\n" || !slices.Equal(want[""].Environments, []string{"production", "staging"}) {
		t.Fatalf("the origin reads as %+v", want[""])
	}
	for name, test := range map[string]struct{ flags, sparse []string }{
		"shared":              {flags: []string{"--shared"}},
		"blobless":            {flags: []string{"--filter=blob:none", "--origin", "upstream"}},
		"treeless":            {flags: []string{"--filter=tree:0"}},
		"autocrlf":            {flags: []string{"--config", "core.autocrlf=true"}},
		"sparse":              {sparse: []string{"environments"}},
		"sparse index":        {sparse: []string{"--sparse-index", "environments/staging"}},
		"sparse and blobless": {flags: []string{"--filter=blob:none", "--sparse"}, sparse: []string{"environments/production"}},
	} {
		t.Run(name, func(t *testing.T) {
			clone := cloneOf(t, origin, test.flags...)
			if test.sparse != nil {
				gitserver.Git(t, clone, append([]string{"sparse-checkout", "set"}, test.sparse...)...)
			}
			for _, revision := range []string{"", "HEAD~1", "HEAD"} {
				if diff := cmp.Diff(want[revision], readLocally(t, clone, revision)); diff != "" {
					t.Errorf("revision %q (-origin +clone):\n%s", revision, diff)
				}
			}
		})
	}
}

func TestSparseCheckoutShowsEditsAndDeletions(t *testing.T) {
	clone := cloneOf(t, newOrigin(t))
	gitserver.Git(t, clone, "sparse-checkout", "set", "environments")
	must(t, writeFile(clone, "exports/stops.csv", []byte("edited\n")))
	must(t, os.RemoveAll(filepath.Join(clone, "environments", "staging")))
	got := readLocally(t, clone, "")
	edited := slices.ContainsFunc(got.Files, func(f File) bool { return f.SHA256 == sum("edited\n") })
	if !edited || !slices.Equal(got.Environments, []string{"production"}) {
		t.Errorf("%+v", got)
	}
}

// The expected bytes are those that git commits.
func TestLineEndingsAreReadAsGitCommitsThem(t *testing.T) {
	origin := newOrigin(t)
	must(t, writeFile(origin, "environments/production/committed", []byte("a\r\nb\r\n")))
	gitserver.Git(t, origin, "-c", "core.autocrlf=false", "add", "-A")
	gitserver.Git(t, origin, "commit", "-qm", "CRLF")
	for _, test := range []struct{ autocrlf, attributes string }{
		{"true", ""}, {"input", ""}, {"false", ""}, {"true", "* -text"}, {"false", "* text=auto"}, {"false", "*.csv text eol=crlf\nbinary text"},
	} {
		clone := cloneOf(t, origin, "--config", "core.autocrlf="+test.autocrlf)
		for name, content := range map[string]string{
			".gitattributes": test.attributes, "exports/stops.csv": strings.Repeat("x,y\r\n", 5000), "environments/production/Straße 1": "a\r\nb\n",
			"environments/production/committed": "a\r\nc\r\n", "environments/production/binary": "\x00\r\n", "environments/production/lone": "a\rb\r\n",
		} {
			must(t, writeFile(clone, name, []byte(content)))
		}
		// New attributes apply only to files that git reads again. Without this, it does so only if the clone took place
		// within one second.
		for name := range strings.SplitSeq(strings.Trim(gitserver.Git(t, clone, "ls-files", "-z"), "\x00"), "\x00") {
			must(t, os.Chtimes(filepath.Join(clone, name), time.Time{}, time.Unix(1, 0)))
		}
		onDisk := readLocally(t, clone, "")
		gitserver.Git(t, clone, "add", "-A")
		gitserver.Git(t, clone, "commit", "-qm", "Edit")
		if diff := cmp.Diff(readLocally(t, clone, "HEAD"), onDisk); diff != "" {
			t.Errorf("%+v (-committed +on disk):\n%s", test, diff)
		}
	}
}

func TestLFReaderAtBufferBoundaries(t *testing.T) {
	text := strings.Repeat("a\r\n\r\r\n\n\rb", 1000) + "\r"
	for _, from := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
		must(t, iotest.TestReader(newLFReader(io.NopCloser(from)), []byte(strings.ReplaceAll(text, "\r\n", "\n"))))
	}
}

func TestUnreadableClonesNameARemedy(t *testing.T) {
	origin := newOrigin(t)
	offline := cloneOf(t, origin, "--filter=blob:none")
	gitserver.Git(t, offline, "remote", "set-url", "origin", filepath.Join(t.TempDir(), "gone"))
	sha256 := t.TempDir()
	gitserver.Git(t, sha256, "init", "-q", "--object-format=sha256")
	gitserver.Git(t, sha256, "commit", "-q", "--allow-empty", "-m", "First")
	for _, test := range []struct{ dir, revision, remedy string }{{offline, "HEAD~1", "clone without --filter"}, {sha256, "HEAD", "--object-format=sha1"}} {
		_, err := readLocal(t.Context(), test.dir, dataRequest(test.revision, &memoryStore{}), Limits{})
		if err == nil || !strings.Contains(err.Error(), test.remedy) {
			t.Errorf("want %q: %v", test.remedy, err)
		}
	}
}

// useReftable converts a clone. Git before 2.46 cannot, so there a wrapper gives git refs that the clone's files lack.
func useReftable(t *testing.T, dir string) {
	t.Helper()
	must(t, os.RemoveAll(filepath.Join(dir, ".git", "logs"))) // the first versions cannot migrate these
	if _, err := localGit(dir).run(t.Context(), "", "refs", "migrate", "--ref-format=reftable"); err == nil {
		return
	}
	git, err := exec.LookPath("git")
	must(t, err)
	hidden := t.TempDir()
	own := filepath.Join(dir, ".git")
	must(t, os.CopyFS(hidden, os.DirFS(own)))
	must(t, os.Rename(filepath.Join(own, "refs"), filepath.Join(own, "reftable")))
	must(t, os.WriteFile(filepath.Join(own, "HEAD"), []byte("ref: refs/heads/.invalid\n"), 0o600))
	must(t, os.WriteFile(filepath.Join(hidden, "git"), fmt.Appendf(nil, "#!/bin/sh\nexec %q --git-dir=%q \"$@\"\n", git, hidden), 0o700))
	t.Setenv("PATH", hidden)
}

func TestReftableIsReadThroughGit(t *testing.T) {
	const url = "https://git.example.org/config.git"
	dir := newOrigin(t)
	gitserver.Git(t, dir, "remote", "add", "origin", url)
	gitserver.Git(t, dir, "checkout", "-q", "-b", "topic")
	gitserver.Git(t, dir, "tag", "v7")
	commit := strings.TrimSpace(gitserver.Git(t, dir, "rev-parse", "HEAD"))
	want := readLocally(t, dir, "HEAD~1")
	useReftable(t, dir)

	if diff := cmp.Diff(want, readLocally(t, dir, "HEAD~1")); diff != "" {
		t.Errorf("(-files +reftable):\n%s", diff)
	}
	if branch, _ := CheckedOutBranch(dir); branch != "topic" {
		t.Errorf("%q is checked out", branch)
	}
	poller := localHead{dir: dir}
	if head, err := poller.Head(t.Context(), "topic", protocol.Login{}); head != commit {
		t.Errorf("the head is %q: %v", head, err)
	}
	if tags, err := poller.Tags(t.Context(), protocol.Login{}); tags["v7"] != commit {
		t.Errorf("the tags are %v: %v", tags, err)
	}
	if _, err := poller.Head(t.Context(), "gone", protocol.Login{}); !errors.Is(err, ErrBranchNotFound) {
		t.Errorf("a missing branch: %v", err)
	}

	t.Setenv("PATH", "")
	if _, origin, err := Place(dir, t.TempDir()); origin != url {
		t.Errorf("without git, the origin is %q: %v", origin, err)
	}
	_, err := poller.Head(t.Context(), "topic", protocol.Login{})
	if !errors.Is(err, ErrUnsupported) || !strings.Contains(err.Error(), "git refs migrate --ref-format=files") {
		t.Errorf("without git, the poll does not name the remedy: %v", err)
	}
}

func TestPollOfASHA256RepositoryNamesTheRemedy(t *testing.T) {
	dir := t.TempDir()
	gitserver.Git(t, dir, "init", "-q", "--object-format=sha256")
	_, err := localHead{dir: dir}.Head(t.Context(), "main", protocol.Login{})
	if !errors.Is(err, ErrUnsupported) || !strings.Contains(err.Error(), "--object-format=sha1") {
		t.Error(err)
	}
}

func TestRevisionsWithoutGitAndInHooks(t *testing.T) {
	origin := newOrigin(t)
	want := readLocally(t, origin, "HEAD~1")
	other := t.TempDir()
	gitserver.Git(t, other, "init", "-q")
	for _, variable := range [][2]string{{"GIT_DIR", filepath.Join(other, ".git")}, {"PATH", ""}} {
		t.Setenv(variable[0], variable[1])
		if diff := cmp.Diff(want, readLocally(t, origin, "HEAD~1")); diff != "" {
			t.Errorf("%s: %s", variable[0], diff)
		}
		for _, revision := range []string{"nowhere", "--all"} {
			if _, err := readLocal(t.Context(), origin, Request{Commit: revision, Environment: "production"}, Limits{}); !errors.Is(err, ErrConfig) {
				t.Errorf("%s, revision %s: %v", variable[0], revision, err)
			}
		}
	}
}
