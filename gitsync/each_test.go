package gitsync

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// Several environments are read with one fetch. Each has the same result as if it were read alone, or an error of its
// own.
func TestReadEach(t *testing.T) {
	s := newSite(t)
	first := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	files := sample(map[string]string{"environments/lab/metadata.json": "{}"})
	files["environments/broken/link"] = gitserver.File{Mode: "120000", Content: "/etc/passwd"}
	second := s.repo.Commit(gitserver.Change{Files: files})
	var requests []Request
	for _, environment := range []string{"production", "broken", "staging", "nowhere", "lab"} {
		requests = append(requests, Request{Commit: second, Deployed: first, Environment: environment})
	}
	requests[4].Deployed = ""
	for name, m := range map[string]*Mirror{
		"fetched": s.open(s.httpURL(), inChild(t)), "in place": s.open(s.fileURL(), inChild(t)), "here": s.open(s.fileURL()),
	} {
		alone := s.open(s.fileURL())
		next := 0
		m.ReadEach(t.Context(), requests, func(i int, got *Result, err error) {
			if i != next {
				t.Errorf("%s: answer %d in the place of %d", name, i, next)
			}
			next++
			want, wantErr := alone.Read(t.Context(), requests[i])
			if fmt.Sprint(err) != fmt.Sprint(wantErr) || errors.Is(err, ErrRejectedTree) != (i == 1) {
				t.Errorf("%s, %s: %v, alone %v", name, requests[i].Environment, err, wantErr)
			}
			if diff := cmp.Diff(want, got, cmp.Comparer(bytesEqual)); diff != "" {
				t.Errorf("%s, %s (-alone +together):\n%s", name, requests[i].Environment, diff)
			}
		})
		if next != len(requests) {
			t.Errorf("%s: %d answers", name, next)
		}
	}
	if n := s.http.Requests(gitserver.Fetch); n != 1 {
		t.Errorf("%d fetches", n)
	}
}

// If the commit cannot be fetched, every environment has the error, and it is tried only once.
func TestReadEachThatCannotFetch(t *testing.T) {
	s := newSite(t)
	sha := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	m := s.open(s.httpURL(), inChild(t), func(c *Config) { c.Limits.FetchTimeout = 300 * time.Millisecond })
	requests := []Request{{Commit: sha, Environment: "production"}, {Commit: sha, Environment: "staging"}, {Commit: sha, Environment: "lab"}}
	check := func(ctx context.Context, name string, want error) {
		t.Helper()
		before := s.http.Requests(gitserver.Fetch)
		results := 0
		m.ReadEach(ctx, requests, func(_ int, r *Result, err error) {
			results++
			if !errors.Is(err, want) || r != nil {
				t.Errorf("%s: %v and %v", name, r, err)
			}
		})
		if n := s.http.Requests(gitserver.Fetch) - before; results != 3 || n > 1 {
			t.Errorf("%s: %d answers, %d fetches", name, results, n)
		}
	}
	s.http.Behave(gitserver.Fetch, gitserver.Hang())
	check(t.Context(), "hang", ErrTimeout)
	m.config.Limits.FetchTimeout = time.Minute // the next results come, but slowly on a busy machine
	s.http.Behave(gitserver.Fetch, gitserver.Status(500))
	check(t.Context(), "status", ErrUnavailable)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	check(ctx, "cancelled", context.Canceled)
	requests[1].Commit = strings.Repeat("1", 40)
	check(t.Context(), "two commits", ErrConfig)
	requests = requests[:0]
	m.ReadEach(t.Context(), requests, func(int, *Result, error) { t.Error("an answer to nothing") })
}

// The folder of all environments is parsed once, and not again for each of them.
func TestManyEnvironmentsAreFoundInOneFolder(t *testing.T) {
	s := newSite(t)
	files := map[string]gitserver.File{}
	for i := range 1000 {
		files[fmt.Sprintf("environments/e%d/metadata.json", i)] = gitserver.File{Content: "{}"}
	}
	head := s.repo.Commit(gitserver.Change{Files: files})
	store, err := openObjects(repository.Layout{Common: s.repo.Dir, Own: s.repo.Dir}, "", nil)
	must(t, err)
	defer store.Close()
	commit, err := store.commit(plumbing.NewHash(head))
	must(t, err)
	next := 0
	allocations := testing.AllocsPerRun(900, func() {
		found, err := store.roots(commit.tree, fmt.Sprint("e", next))
		next++
		if err != nil || found.environment.IsZero() {
			t.Fatal(next, err)
		}
	})
	if allocations > 20 {
		t.Errorf("%.0f allocations for each of 1,000 environments", allocations)
	}
}

// The folder of environments is read once for each commit, although every request needs it for its own commit and for the
// deployed one. Otherwise the time for many environments would grow with the square of their number.
func TestEnvironmentsAreListedOnce(t *testing.T) {
	s := newSite(t)
	first := s.repo.Commit(gitserver.Change{Files: sample(nil)})
	second := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{"environments/lab/metadata.json": "{}"})})
	store, err := localObjects(s.repo.Dir, nil)(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	lists := map[string][]string{}
	for range 3 {
		for _, commit := range []string{first, second} {
			read, err := store.commit(plumbing.NewHash(commit))
			if err != nil {
				t.Fatal(err)
			}
			found, err := store.roots(read.tree, "production")
			if err != nil || len(found.environments) == 0 {
				t.Fatal(found, err)
			}
			if before := lists[commit]; before != nil && &before[0] != &found.environments[0] {
				t.Errorf("the environments of %s were read again", commit)
			}
			lists[commit] = found.environments
		}
	}
}

// BenchmarkReadEach reads a thousand environments that one commit changed.
func BenchmarkReadEach(b *testing.B) {
	const environments = 1000
	root := b.TempDir()
	repo := gitserver.NewRepo(b, root+"/config.git")
	commit := func(text string) string {
		files := map[string]gitserver.File{}
		for i := range environments {
			files[fmt.Sprintf("environments/e%04d/metadata.json", i)] = gitserver.File{Content: fmt.Sprintf(`{"services":[],"n":"%s%d"}`, text, i)}
		}
		return repo.Commit(gitserver.Change{Files: files})
	}
	first := commit("a")
	second := commit("b")
	config := Config{URL: "file://" + repo.Dir, Branch: "main"}
	smallWorker(b)(&config)
	m, err := Open(config)
	if err != nil {
		b.Fatal(err)
	}
	defer m.Close()
	var requests []Request
	for i := range environments {
		requests = append(requests, Request{Commit: second, Deployed: first, Environment: fmt.Sprintf("e%04d", i)})
	}
	for b.Loop() {
		m.ReadEach(b.Context(), requests, func(_ int, r *Result, err error) {
			if err != nil || r.ChangedFiles != environments || r.RelevantFiles != 1 {
				b.Fatal(r, err)
			}
		})
	}
}
