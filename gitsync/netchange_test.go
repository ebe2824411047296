package gitsync

import (
	"maps"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

func TestAuthorContributesWhileAnyOfTheirFilesStillDiffers(t *testing.T) {
	files := []string{
		"environments/common/a.json", "environments/production/a.json",
		"environments/production/layers/a.json", "environments/production/layers/z.json",
	}
	s := newSite(t)
	commit := func(author string, content map[string]string, parents ...string) string {
		return s.repo.Commit(gitserver.Change{
			Files: sample(content), Parents: parents, Author: author + " <" + author + "@example.com>",
		})
	}
	original := map[string]string{}
	changed := map[string]string{}
	for _, file := range files {
		original[file] = "0"
		changed[file] = "1"
	}
	deployed := commit("first", original)
	wrong := commit("author", changed, deployed)
	// Each head reverts all files but one, and the last reverts them all.
	want := map[string]string{}
	var heads []string
	for _, kept := range append(files, "") {
		content := maps.Clone(original)
		authors := ""
		if kept != "" {
			content[kept] = "1"
			authors = "author"
		}
		head := commit("reverter", content, wrong)
		heads = append(heads, head)
		want[head] = authors
	}
	// Only commits on the branch are fetched.
	commit("merger", original, heads...)
	mirror := s.open(s.fileURL())
	for i, head := range heads {
		got := strings.Join(changers(read(t, mirror, Request{Commit: head, Deployed: deployed})), " ")
		if got != want[head] {
			t.Errorf("head %d: the contributors are %q, want %q", i, got, want[head])
		}
	}
}
