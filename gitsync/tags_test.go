package gitsync

import (
	"errors"
	"maps"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

func TestTags(t *testing.T) {
	eachServer(t, followTags)
	s := newSite(t)
	followTags(t, s, s.fileURL(), func(*Config) {})
}

func followTags(t *testing.T, s *site, url string, login func(*Config)) {
	tag := func(name string, flags ...string) string {
		commit := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{productionList: name})})
		gitserver.Git(t, s.repo.Dir, append(append([]string{"tag"}, flags...), name, commit)...)
		return commit
	}
	m := s.open(url, login, func(c *Config) {
		c.Branch = ""
		c.Tag = ">=1.0.0 <2.0.0"
	})
	finds := func(wantTag, wantCommit, deployed string) {
		t.Helper()
		commit, name, err := m.Resolve(t.Context())
		if err != nil || name != wantTag || commit != wantCommit {
			t.Fatalf("%s at %s (%v), want %s at %s", name, commit, err, wantTag, wantCommit)
		}
		if got := read(t, m, Request{Commit: commit, Deployed: deployed}); got.Relation != FastForward {
			t.Errorf("%s: %s", name, got.Relation)
		}
	}
	s.repo.Commit(gitserver.Change{Files: sample(nil)})
	if _, err := m.TaggedCommits(t.Context(), []string{"v1.0.0"}); err == nil {
		t.Error("an answer without any tag must not count as a deleted tag (I17)")
	}
	zero := tag("v0.9.0")
	if _, err := m.Head(t.Context()); !errors.Is(err, ErrTagNotFound) {
		t.Errorf("without a tag in the range: %v", err)
	}
	nine := tag("v1.9.0")
	finds("v1.9.0", nine, zero)
	ten := tag("v1.10.0", "-a", "-m", "Release")
	tag("v1.11.0-rc.1")
	tag("v2.0.0")
	gitserver.Git(t, s.repo.Dir, "pack-refs")
	finds("v1.10.0", ten, nine)
	commits, err := m.TaggedCommits(t.Context(), []string{"v1.9.0", "v1.10.0", "v1.5.0"})
	if want := map[string]string{"v1.9.0": nine, "v1.10.0": ten}; err != nil || !maps.Equal(commits, want) {
		t.Errorf("the tags name %v (%v), want %v", commits, err, want)
	}
	finds("v1.10.0", tag("v1.10.0", "-f"), ten)
}
