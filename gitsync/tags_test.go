package gitsync

import (
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/test/gitserver"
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
	m := s.open(url, login, func(c *Config) { c.Branch, c.Tag = "", ">=1.0.0 <2.0.0" })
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
	finds("v1.10.0", tag("v1.10.0", "-f"), ten)
}
