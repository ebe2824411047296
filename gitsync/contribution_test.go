package gitsync

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// contributors returns the authors whose commits change production, sorted.
func changers(r *Result) []string {
	var names []string
	for _, c := range r.Contributions {
		if c.Role == Author {
			names = append(names, c.Name)
		}
	}
	slices.Sort(names)
	return names
}

// Only who changed what an environment is made of contributed to it, and the newest of those commits is named.
func TestContributionsToAnEnvironment(t *testing.T) {
	s := newSite(t)
	mirror := s.open(s.fileURL())
	first := s.repo.Commit(gitserver.Change{Files: sample(nil), Author: "First <first@example.com>"})
	for path, counts := range map[string]bool{
		"docs/a.md":                                  false,
		"environments/README.md":                     false,
		"environments/staging/metadata.json":         false,
		"environments/production/data/a.geojson":     true,
		"environments/production/metadata.json":      true,
		"environments/common/shared-config.json":     true,
		".gitops/deployment-policy.yaml":             true,
		".gitops/README.md":                          true,
		"environments/production-old/metadata.json":  false,
		"backup/environments/production/layers.json": false,
	} {
		change := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{path: "changed"}), Parents: []string{first}, Author: "Ada <ada@example.com>"})
		// The same person continues with something else.
		head := s.repo.Commit(gitserver.Change{Files: sample(map[string]string{path: "changed", "b.md": "b"}), Parents: []string{change}, Author: "Ada <ada@example.com>"})
		got := read(t, mirror, Request{Commit: head, Deployed: first})
		want := []Contribution(nil)
		if counts {
			want = []Contribution{{Contributor{"Ada", "ada@example.com", Author}, change}, {Contributor{"Ada", "ada@example.com", Committer}, change}}
		}
		if len(got.Contributors) != 2 || !slices.Equal(got.Contributions, want) || got.ContributionsUnknown {
			t.Errorf("%s: %+v", path, got.Contributions)
		}
	}
	if got := read(t, mirror, Request{Commit: first}); !slices.Equal(changers(got), []string{"First"}) {
		t.Errorf("the first commit: %+v", got.Contributions)
	}
}

// Work that a later commit reverts is not deployed, so neither of the two authors contributes to the deployment.
func TestRevertedWorkIsNoContribution(t *testing.T) {
	const (
		a = "environments/production/a.json"
		b = "environments/production/b.json"
	)
	s := newSite(t)
	commit := func(author string, files map[string]string, parents ...string) string {
		return s.repo.Commit(gitserver.Change{Files: sample(files), Parents: parents, Author: author + " <" + author + "@example.com>"})
	}
	first := commit("first", map[string]string{a: "0"})
	wrong := commit("wrong", map[string]string{a: "1"}, first)
	revert := commit("reverter", map[string]string{a: "0"}, wrong)
	other := commit("other", map[string]string{a: "0", b: "1"}, revert)
	again := commit("again", map[string]string{a: "2", b: "1"}, other)
	mirror := s.open(s.fileURL())
	for head, want := range map[string][]string{other: {"other"}, again: {"again", "other", "reverter", "wrong"}} {
		if got := changers(read(t, mirror, Request{Commit: head, Deployed: first})); !slices.Equal(got, want) {
			t.Errorf("the contributors are %q, want %q", got, want)
		}
	}
}

// A merge counts unless each file comes from the only side that changed it.
func TestContributionsOfMerges(t *testing.T) {
	const (
		a = "environments/production/a.json"
		b = "environments/production/b.json"
	)
	for _, test := range []struct {
		name                     string
		base, left, right, merge map[string]string
		counts                   bool
	}{
		{"one side changed it", nil, map[string]string{a: "1"}, map[string]string{"docs.md": "x"}, map[string]string{a: "1", "docs.md": "x"}, false},
		{"each side changed a file", nil, map[string]string{a: "1"}, map[string]string{b: "2"}, map[string]string{a: "1", b: "2"}, false},
		{"nobody changed it", nil, map[string]string{"c.md": "1"}, map[string]string{"docs.md": "x"}, map[string]string{"docs.md": "x"}, false},
		{"the merge has a change of its own", nil, map[string]string{a: "1"}, map[string]string{"docs.md": "x"}, map[string]string{a: "other"}, true},
		{"the merge adds a file", nil, map[string]string{a: "1"}, map[string]string{b: "2"}, map[string]string{a: "1", b: "2", "environments/production/c.json": "3"}, true},
		{"the merge leaves a change out", nil, map[string]string{a: "1"}, map[string]string{b: "2"}, map[string]string{a: "1"}, true},
		{"the merge takes the old version", map[string]string{a: "0"}, map[string]string{a: "1"}, map[string]string{a: "0", "docs.md": "x"}, map[string]string{a: "0", "docs.md": "x"}, true},
		{"both changed it, and one wins", map[string]string{a: "0"}, map[string]string{a: "1"}, map[string]string{a: "2"}, map[string]string{a: "2"}, true},
		{"both made the same change", map[string]string{a: "0"}, map[string]string{a: "1"}, map[string]string{a: "1"}, map[string]string{a: "1"}, false},
		{"one side deleted it", map[string]string{a: "0"}, nil, map[string]string{a: "0", "docs.md": "x"}, map[string]string{"docs.md": "x"}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newSite(t)
			commit := func(author string, files map[string]string, parents ...string) string {
				return s.repo.Commit(gitserver.Change{Files: sample(files), Parents: append([]string{}, parents...), Author: author + " <" + author + "@example.com>"})
			}
			first := commit("first", test.base)
			left := commit("left", test.left, first)
			right := commit("right", test.right, first)
			head := commit("merger", test.merge, left, right)
			got := read(t, s.open(s.fileURL()), Request{Commit: head})
			if counts := slices.Contains(changers(got), "merger"); counts != test.counts {
				t.Errorf("contributors are %q", changers(got))
			}
		})
	}
}

// A branch that takes over main again and again has several commits in common with it.
func TestContributionsOfABranchThatIsMergedTwice(t *testing.T) {
	s := newSite(t)
	commit := func(author string, files map[string]string, parents ...string) string {
		return s.repo.Commit(gitserver.Change{Files: sample(files), Parents: append([]string{}, parents...), Author: author + " <" + author + "@example.com>"})
	}
	const (
		a = "environments/production/a.json"
		b = "environments/production/b.json"
	)
	first := commit("first", nil)
	branch := commit("ada", map[string]string{a: "1"}, first)
	main := commit("bob", map[string]string{b: "1"}, first)
	branch = commit("merger", map[string]string{a: "1", b: "1"}, branch, main)
	branch = commit("ada", map[string]string{a: "2", b: "1"}, branch)
	main = commit("carl", map[string]string{b: "2"}, main)
	head := commit("merger", map[string]string{a: "2", b: "2"}, main, branch)
	got := read(t, s.open(s.fileURL()), Request{Commit: head, Deployed: first})
	if want := []string{"ada", "bob", "carl"}; !slices.Equal(changers(got), want) {
		t.Errorf("contributors are %q, not %q", changers(got), want)
	}
}

// Whoever last changed a data file contributes to the commit that first names it, wherever the deployed commit is.
func TestUploadersContributeToTheFirstPublication(t *testing.T) {
	const (
		homes = "environments/common/data/x/homes.geojson"
		parks = "environments/common/data/parks.geojson"
		roads = "environments/common/data/x/roads.geojson"
	)
	s := newSite(t)
	mirror := s.open(s.fileURL())
	commit := func(author string, files map[string]string, parents ...string) string {
		return s.repo.Commit(gitserver.Change{Files: sample(files), Parents: parents, Author: author + " <" + author + "@example.com>"})
	}
	first := commit("First", map[string]string{homes: "1", parks: "1"})
	update := commit("Update", map[string]string{homes: "2", parks: "1"}, first)
	side := commit("Side", map[string]string{homes: "1", parks: "1", roads: "1"}, first)
	merge := commit("Merge", map[string]string{homes: "2", parks: "1", roads: "1"}, update, side)
	deployed := commit("Other", map[string]string{homes: "2", parks: "1", roads: "1", "environments/common/data/x/y": "1"}, merge)
	head := commit("Editor", map[string]string{homes: "2", parks: "1", roads: "1", "environments/production/a.json": "{}"}, deployed)
	for named, want := range map[string][]string{
		"environments/common/data/**": {"Editor"},
		parks + "\n" + roads:          {"Editor", "Update"},
		parks:                         {"Editor", "Side", "Update"},
		"":                            {"Editor", "First", "Side", "Update"},
	} {
		got := read(t, mirror, Request{Commit: head, Deployed: deployed, DeployedData: named})
		if !slices.Equal(changers(got), want) || got.ContributionsUnknown {
			t.Errorf("with %q deployed: %+v", named, got.Contributions)
		}
	}
}
