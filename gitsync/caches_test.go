package gitsync

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// graph is a history with branches, merges and several roots, and the ancestors of each commit, itself included.
type graph struct {
	commits   []string
	ancestors map[string][]string
}

// randomGraph takes the files from a small set, so that commits share folders and the caches are hit.
func randomGraph(repo *gitserver.Repo, random *rand.Rand, size int) graph {
	g := graph{ancestors: map[string][]string{}}
	for i := range size {
		parents := []string{}
		reached := []string(nil)
		for _, parent := range random.Perm(i)[:min(i, seed.Pick(random, 0, 1, 1, 1, 1, 2, 2))] {
			parents = append(parents, g.commits[parent])
			reached = append(reached, g.ancestors[g.commits[parent]]...)
		}
		files := map[string]gitserver.File{}
		for _, folder := range []string{"common", "production", seed.Pick(random, "staging", "lab")} {
			for _, name := range []string{"a.json", "b.json"}[:1+random.IntN(2)] {
				files["environments/"+folder+"/"+name] = gitserver.File{Content: fmt.Sprintf(`{"n":%d}`, random.IntN(3))}
			}
		}
		commit := repo.Commit(gitserver.Change{Files: files, Parents: parents, Author: fmt.Sprintf("Author %d <%d@example.org>", i, i)})
		g.commits = append(g.commits, commit)
		g.ancestors[commit] = slices.Compact(slices.Sorted(slices.Values(append(reached, commit))))
	}
	return g
}

// only returns the ancestors of one commit that another lacks.
func (g graph) only(of, other string) []string {
	return slices.DeleteFunc(slices.Clone(g.ancestors[of]), func(commit string) bool { return slices.Contains(g.ancestors[other], commit) })
}

func (g graph) relation(commit, deployed string) Relation {
	switch {
	case deployed == "":
		return New
	case deployed == commit:
		return Same
	case slices.Contains(g.ancestors[commit], deployed):
		return FastForward
	}
	return Rewritten
}

func objectsOf(t *testing.T, repo *gitserver.Repo) *objects {
	t.Helper()
	store, err := openObjects(repository.Layout{Common: repo.Dir, Own: repo.Dir}, "", nil)
	must(t, err)
	t.Cleanup(func() { store.Close() })
	return store
}

// One store is queried for all pairs, in both directions, so no cached lineage may stand in for another (I13).
func TestLineagesAgainstModel(t *testing.T) {
	seed.Run(t, 4, func(t *testing.T, random *rand.Rand) {
		repo := gitserver.NewRepo(t, t.TempDir())
		g := randomGraph(repo, random, 12)
		store := objectsOf(t, repo)
		for _, commit := range slices.Concat(g.commits, g.commits) {
			for _, deployed := range append([]string{""}, g.commits...) {
				line, err := store.lineage(t.Context(), commit, deployed)
				must(t, err)
				var away []string
				for _, c := range line.away {
					away = append(away, c.SHA)
				}
				slices.Sort(away)
				fresh := slices.Sorted(slices.Values(line.fresh))
				if line.relation != g.relation(commit, deployed) || !slices.Equal(fresh, g.only(commit, deployed)) || !slices.Equal(away, g.only(deployed, commit)) {
					t.Fatalf("from %.7s to %.7s is %v, adds %.7s and drops %.7s; want %v, %.7s and %.7s",
						deployed, commit, line.relation, fresh, away, g.relation(commit, deployed), g.only(commit, deployed), g.only(deployed, commit))
				}
			}
		}
	})
}

// Requests that are read together share caches of folders, comparisons and lineages. Each gets what it gets alone.
func TestSharedCachesChangeNoResult(t *testing.T) {
	seed.Run(t, 2, func(t *testing.T, random *rand.Rand) {
		s := newSite(t)
		g := randomGraph(s.repo, random, 8)
		var requests []Request
		for _, deployed := range append([]string{""}, g.commits...) {
			for _, environment := range []string{"production", "staging", "lab"} {
				requests = append(requests, Request{Commit: g.commits[len(g.commits)-1], Deployed: deployed, Environment: environment})
			}
		}
		random.Shuffle(len(requests), func(i, j int) { requests[i], requests[j] = requests[j], requests[i] })
		var together []*Result // compared at the end, so that a later request cannot change an earlier response unseen
		s.open(s.fileURL()).ReadEach(t.Context(), requests, func(_ int, result *Result, err error) {
			must(t, err)
			together = append(together, result)
		})
		alone := s.open(s.fileURL())
		for i, request := range requests {
			if diff := cmp.Diff(read(t, alone, request), together[i], cmp.Comparer(bytesEqual)); diff != "" {
				t.Fatalf("%+v (-alone +together):\n%s", request, diff)
			}
		}
	})
}

func TestFolderCacheStaysRightBeyondItsLimit(t *testing.T) {
	repo := gitserver.NewRepo(t, t.TempDir())
	store := objectsOf(t, repo)
	var trees []plumbing.Hash
	for i := range maxNamed + 1 {
		commit, err := store.commit(plumbing.NewHash(repo.Commit(gitserver.Change{Files: map[string]gitserver.File{fmt.Sprint(i): {}}})))
		must(t, err)
		trees = append(trees, commit.tree)
	}
	for i, tree := range slices.Concat(trees, trees) {
		names, err := store.names(tree, "")
		must(t, err)
		if _, found := names[fmt.Sprint(i%len(trees))]; !found || len(names) != 1 || len(store.named) > maxNamed {
			t.Fatalf("folder %d has %v, and %d folders are cached", i, names, len(store.named))
		}
	}
}

// The limit and the type that a caller requests apply to a cached object too.
func TestCachedObjectsAreCheckedForEachCaller(t *testing.T) {
	repo := gitserver.NewRepo(t, t.TempDir())
	commit := plumbing.NewHash(repo.Commit(gitserver.Change{Files: sample(nil)}))
	store := objectsOf(t, repo)
	content, err := store.Read(commit, plumbing.CommitObject, maxCommitBytes)
	must(t, err)
	size := int64(len(content))
	for _, test := range []struct {
		kind  plumbing.ObjectType
		limit int64
		want  error
	}{{plumbing.CommitObject, size, nil}, {plumbing.CommitObject, size - 1, repository.ErrTooLarge}, {plumbing.TreeObject, size, failure.ErrDamaged}} {
		if _, err := store.Read(commit, test.kind, test.limit); !errors.Is(err, test.want) {
			t.Errorf("a %s of at most %d bytes: %v, want %v", test.kind, test.limit, err, test.want)
		}
	}
}
