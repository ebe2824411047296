//go:build unix

package acceptance

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// gitHost keeps the comments of one pull request, as GitHub does.
type gitHost struct {
	t       *testing.T
	address string
	// comments are in the order of their ids, which begin with 1. others is how many of them belong to other people.
	comments []string
	others   int
	// readOnly means that the job's token may only read, like that of a fork.
	readOnly bool
	// variables are added to the job's environment.
	variables []string
}

// longestComment is GitHub's limit, characters.
const longestComment = 65536

func newGitHost(t *testing.T, comments ...string) *gitHost {
	h := &gitHost{t: t, comments: comments, others: len(comments)}
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	h.address = server.URL + "/repos/MIDLAND/maps/issues/" // the name of the owner has the placeholder ID in it
	return h
}

func (h *gitHost) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	content, err := io.ReadAll(r.Body)
	if err != nil || r.Header.Get("Authorization") != "Bearer token" {
		h.t.Errorf("%s %s: %v", r.Method, r.URL, err)
	}
	path, found := strings.CutPrefix(r.URL.Path, "/repos/MIDLAND/maps/issues/")
	if r.Method == http.MethodGet && path == "7/comments" {
		h.list(w, r)
		return
	}
	var sent struct{ Body string }
	id, numberErr := strconv.Atoi(strings.TrimPrefix(path, "comments/"))
	switch {
	case json.Unmarshal(content, &sent) != nil:
		w.WriteHeader(http.StatusBadRequest)
	case !found || (r.Method == http.MethodPatch && (numberErr != nil || id > len(h.comments))):
		w.WriteHeader(http.StatusNotFound)
	case h.readOnly || (r.Method == http.MethodPatch && id <= h.others):
		w.WriteHeader(http.StatusForbidden)
	case utf8.RuneCountInString(sent.Body) > longestComment:
		w.WriteHeader(http.StatusUnprocessableEntity)
	case r.Method == http.MethodPatch:
		h.comments[id-1] = sent.Body
	case r.Method == http.MethodPost && path == "7/comments":
		h.comments = append(h.comments, sent.Body)
		w.WriteHeader(http.StatusCreated)
	default:
		w.WriteHeader(http.StatusMethodNotAllowed)
	}
}

// list answers with pages of two comments.
func (h *gitHost) list(w http.ResponseWriter, r *http.Request) {
	page, err := strconv.Atoi(r.URL.Query().Get("page"))
	if err != nil {
		h.t.Error(err)
	}
	list := []map[string]any{}
	for i := 2 * (page - 1); i < min(2*page, len(h.comments)); i++ {
		list = append(list, map[string]any{"id": i + 1, "body": h.comments[i]})
	}
	if err := json.NewEncoder(w).Encode(list); err != nil {
		h.t.Error(err)
	}
}

// plan runs the job for a pull request in a checkout, and returns the newest comment, the job's summary, and whether the job
// succeeded.
func (h *gitHost) plan(repo *harness.Repo, base string) (comment, summary string, green bool) {
	h.t.Helper()
	file := filepath.Join(h.t.TempDir(), "summary")
	command := exec.Command(filepath.Join(pages.Root(h.t), "deploy/ci/comment-plan.sh"))
	command.Dir = repo.Dir
	command.Env = append(os.Environ(), "PATH="+harness.Programs(h.t)+":"+os.Getenv("PATH"), "BASE="+base, "GITHUB_STEP_SUMMARY="+file,
		"COMMENTS="+h.address+"7/comments", "COMMENT="+h.address+"comments/ID", "UPDATE=PATCH", "AUTH=Authorization: Bearer token")
	command.Env = append(command.Env, h.variables...)
	out, err := command.CombinedOutput()
	h.t.Logf("%.4000s", out)
	written, readErr := os.ReadFile(file)
	if readErr != nil {
		h.t.Fatal(readErr)
	}
	if len(h.comments) > 0 {
		comment = h.comments[len(h.comments)-1]
	}
	return comment, string(written), err == nil
}

// tools reports whether the programs are there that the job needs.
func tools(t *testing.T) bool {
	need := missing("curl jq ")
	if need != "" {
		t.Logf("not run without %s", need)
	}
	return need == ""
}

// The job for pull requests writes one comment. It edits that comment when the request changes, also if somebody else has
// quoted it, and fails if the request breaks an environment.
func TestPlansAreCommented(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	host := newGitHost(t, "Looks good", "<!-- honua plan -->\nquoted", "Looks better")
	repo := harness.NewRepo(t, filepath.Join(t.TempDir(), "config"), development, "staging")
	base := repo.Commits()[0]
	repo.SetTitle(development, "Towns")
	for range 2 {
		comment, summary, green := host.plan(repo, base)
		if !green || len(host.comments) != 4 || !strings.Contains(comment, "Layer `cities`: `title`") || !strings.Contains(comment, "Nothing changes in: `staging`") {
			t.Fatalf("%t: %q", green, host.comments)
		}
		if summary != comment {
			t.Errorf("the summary is %q", summary)
		}
	}
	repo.Write("environments/"+development+"/metadata.json", "{")
	repo.Commit("Break it")
	if comment, _, green := host.plan(repo, base); green || len(host.comments) != 4 || !strings.Contains(comment, "is not valid") {
		t.Errorf("%t: %q", green, host.comments)
	}
}

// The plan has what the request changes, and nothing that others have merged since it began. GitHub checks out a merge, Gitea
// the request itself.
func TestPlansAreOfTheRequestAlone(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	repo := harness.NewRepo(t, filepath.Join(t.TempDir(), "config"), development, "staging", "old")
	repo.Git("checkout", "-q", "-b", "request")
	repo.SetTitle(development, "Towns")
	repo.Git("rm", "-rq", "environments/old")
	repo.Git("commit", "-qm", "Remove an environment")
	repo.Git("checkout", "-q", "-")
	repo.AddLayer("staging", "rivers")
	tip := repo.Git("rev-parse", "HEAD")
	repo.Git("checkout", "-q", "request")
	check := func(base string) {
		t.Helper()
		comment, _, green := newGitHost(t).plan(repo, base)
		if !green || strings.Contains(comment, "rivers") || !strings.Contains(comment, "Layer `cities`: `title`") || !strings.Contains(comment, "Deployment Plan for `old`") {
			t.Errorf("%t: %s", green, comment)
		}
	}
	check(strings.TrimSpace(tip))
	repo.Git("checkout", "-q", strings.TrimSpace(tip))
	repo.Git("merge", "-q", "--no-ff", "-m", "Merge", "request")
	check("HEAD^1")
}

// The job does not fail for reasons that have nothing to do with the change.
func TestPlanJobsFailOnlyForTheChange(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	setup := func(t *testing.T) (*gitHost, *harness.Repo) {
		return newGitHost(t), harness.NewRepo(t, filepath.Join(t.TempDir(), "config"), development, "staging")
	}
	t.Run("the token of a fork", func(t *testing.T) {
		host, repo := setup(t)
		host.readOnly = true
		repo.SetTitle(development, "Towns")
		if _, summary, green := host.plan(repo, "HEAD~1"); !green || !strings.Contains(summary, "Layer `cities`: `title`") {
			t.Errorf("%t: %s", green, summary)
		}
	})
	t.Run("a host that is away", func(t *testing.T) {
		host, repo := setup(t)
		host.address = "http://127.0.0.1:1/"
		repo.SetTitle(development, "Towns")
		if _, _, green := host.plan(repo, "HEAD~1"); !green {
			t.Error("it failed")
		}
	})
	t.Run("a long plan", func(t *testing.T) {
		host, repo := setup(t)
		for i := range 10 {
			var layers []harness.Layer
			for j := range 500 {
				layers = append(layers, harness.Layer{ID: fmt.Sprintf("layer-with-a-long-name-%d-%d", i, j), Title: "Übersicht", Source: "files"})
			}
			repo.WriteMetadata(fmt.Sprint("new", i), layers...)
			repo.WriteSources(fmt.Sprint("new", i), "cities.geojson")
		}
		repo.Commit("Add environments")
		comment, summary, green := host.plan(repo, "HEAD~1")
		if !green || !strings.Contains(comment, "The rest is too long") || len(summary) <= longestComment {
			t.Errorf("%t: %d characters, and a summary of %d", green, len(comment), len(summary))
		}
	})
	t.Run("broken before", func(t *testing.T) {
		host, repo := setup(t)
		repo.Write("environments/staging/metadata.json", "{")
		repo.Commit("Break it")
		repo.SetTitle(development, "Towns")
		if comment, _, green := host.plan(repo, "HEAD~1"); !green || !strings.Contains(comment, "This request does not change that") {
			t.Errorf("%t: %s", green, comment)
		}
		repo.SetTitle("staging", "Towns")
		if comment, _, green := host.plan(repo, "HEAD~1"); !green || !strings.Contains(comment, "`staging` cannot be compared") {
			t.Errorf("a request that mends it: %t: %s", green, comment)
		}
		repo.Write("environments/staging/metadata.json", "[]")
		repo.Commit("Break it")
		if _, _, green := host.plan(repo, "HEAD~1"); green {
			t.Error("a request that breaks it passes")
		}
	})
}

// The job never passes a request that it has not checked.
func TestPlanJobsFailClosed(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	repo := harness.NewRepo(t, filepath.Join(t.TempDir(), "config"), development)
	repo.SetTitle(development, "Towns")
	expect := func(base string, wantGreen bool, text string, variables ...string) {
		t.Helper()
		host := newGitHost(t)
		host.variables = variables
		if comment, _, green := host.plan(repo, base); green != wantGreen || !strings.Contains(comment, text) {
			t.Errorf("%v: green is %t, want %t and %q in:\n%s", variables, green, wantGreen, text, comment)
		}
	}
	// failing returns a PATH in which one command of honua exits without output.
	failing := func(command string, code int) string {
		dir := t.TempDir()
		script := fmt.Sprintf("#!/bin/sh\n[ $1 = %s ] && exit %d\nexec '%s/honua' \"$@\"\n", command, code, harness.Programs(t))
		if err := os.WriteFile(filepath.Join(dir, "honua"), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
		return "PATH=" + dir + ":" + os.Getenv("PATH")
	}
	expect("HEAD~1", false, "could not be checked", failing("validate", 1))
	expect("HEAD~1", false, "has no plan", failing("plan", 1))
	expect("HEAD~1", false, "has no plan", failing("plan", 2))
	expect(strings.Repeat("1", 40), false, "lacks the base commit")

	repo.Write("gis/README.md", "Layers")
	repo.Git("mv", "environments", "gis/environments")
	repo.Commit("Move the configuration")
	repo.Git("sparse-checkout", "set", "gis")
	expect("HEAD~1", false, "No environments found")
	expect("HEAD~1", false, "not a folder of this checkout", "HONUA_DIRECTORY=maps")
	expect("HEAD~1", true, "Deployment Plan for `"+development, "HONUA_DIRECTORY=gis")
	repo.Write("gis/environments/"+development+"/metadata.json", "{ broken")
	repo.Commit("Break it")
	expect("HEAD~1", false, "Invalid JSON", "HONUA_DIRECTORY=gis")
}

func TestPlanJobWritesThePageDespiteAnInvalidEnvironment(t *testing.T) {
	t.Parallel()
	if !tools(t) {
		return
	}
	repo := harness.NewRepo(t, filepath.Join(t.TempDir(), "config"), development, "staging")
	repo.SetTitle(development, "Towns")
	repo.Write("environments/staging/metadata.json", "{")
	repo.Commit("Break it")
	file := filepath.Join(t.TempDir(), "plan.html")
	host := newGitHost(t)
	host.variables = []string{"PAGE=" + file, "PAGE_URL=https://git.example/runs/1"}
	comment, _, green := host.plan(repo, "HEAD~2")
	if green || !strings.Contains(comment, "(https://git.example/runs/1)") {
		t.Errorf("%t: %s", green, comment)
	}
	page, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(page), `"id":"cities"`) || !strings.Contains(string(page), "staging has no plan") {
		t.Errorf("the page lacks the plan or the failure: %v", err)
	}
}
