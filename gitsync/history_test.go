package gitsync

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// I13: a committer whose clock is behind does not rewrite the branch. The walk has left the deployed commit already when
// it reaches that from the new one.
func TestCommitOlderThanItsParent(t *testing.T) {
	s := newSite(t)
	var commits []string
	for _, date := range []string{"2025-01-01", "2025-02-01", "2025-03-01", "2020-01-01"} {
		commits = append(commits, s.repo.Commit(gitserver.Change{Files: sample(map[string]string{productionList: date}), Time: s.time(date)}))
	}
	got := read(t, s.open(s.fileURL()), Request{Commit: commits[3], Deployed: commits[2]})
	if got.Relation != FastForward {
		t.Errorf("relation %s", got.Relation)
	}
	// The ancestors of the deployed commit are those of the new one too.
	late := s.repo.Commit(gitserver.Change{Files: sample(nil), Parents: commits[2:3], Time: s.time("2025-02-15"), Branch: "late"})
	got = read(t, s.open(s.fileURL()), Request{Commit: late, Deployed: commits[2]})
	if got.Relation != FastForward || len(got.RewrittenAway) != 0 || len(got.Commits) != 1 {
		t.Errorf("relation %s, %d commits rewritten away, %d new", got.Relation, len(got.RewrittenAway), len(got.Commits))
	}
}
