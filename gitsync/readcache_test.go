package gitsync

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// countingSelector counts its calls, of which there are none if all files come from the cache.
type countingSelector struct{ calls int }

func (s *countingSelector) Select(environment string, files []File) Selection {
	s.calls++
	return listSelector{}.Select(environment, files)
}

func TestReadCacheChangesNoResult(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.Get(t), 0))
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	lists := []string{"", "maps/*.csv", "maps/a.csv environments/common/data/*", "**/a.csv", "environments/production/b.csv"}
	s := newSite(t)
	m := s.open(s.fileURL())
	cache := new(ReadCache)
	store := new(memoryStore)
	files := map[string]string{"LICENSE": ""}
	deployed := []string{""}
	for step := range 150 {
		folder := pick("maps", "docs", "environments/staging", "environments/production", "environments/common", "environments/common/data")
		path := folder + "/" + pick("a.csv", "b.csv", "c.yaml")
		switch random.IntN(8) {
		case 0:
			files[productionList] = pick(lists...)
		case 1:
			files[".gitops/deployment-policy.yaml"] = fmt.Sprint(step)
		case 2:
			delete(files, path)
		case 3:
			store.puts = nil
		default:
			files[path] = pick("", "same", fmt.Sprint(step))
		}
		author := fmt.Sprintf("Author <%d@example.org>", step)
		request := dataRequest(s.repo.Commit(gitserver.Change{Files: gitserver.Texts(files), Author: author}), store)
		request.Deployed = pick(deployed[max(0, len(deployed)-4):]...)
		request.DeployedData = strings.ReplaceAll(pick(lists...), " ", "\n")
		deployed = append(deployed, request.Commit)

		request.Cache = cache
		warm := read(t, m, request)
		for _, file := range warm.Files {
			if file.SHA256 != "" && !store.Has(file.SHA256) {
				t.Fatalf("step %d: the store lacks %s", step, file.Path)
			}
		}
		request.Cache = nil
		if diff := cmp.Diff(read(t, m, request), warm); diff != "" {
			t.Fatalf("step %d (-without +with the cache):\n%s", step, diff)
		}
	}
}

func TestReadCacheSkipsUnchangedFiles(t *testing.T) {
	s := newSite(t)
	s.allowFilters()
	m := s.open(s.httpURL(), inChild(t))
	selector := new(countingSelector)
	request := Request{Environment: "production", Selector: selector, Store: new(memoryStore), Cache: new(ReadCache)}
	files := map[string]string{productionList: "maps/*", "maps/a": "1"}
	change := func(path, content string) *Result {
		files[path] = content
		selector.calls = 0
		request.Commit = s.repo.Commit(gitserver.Change{Files: gitserver.Texts(files)})
		return read(t, m, request)
	}
	request.Defer = true
	if r := change("README.md", "first"); len(r.Deferred) != 1 {
		t.Fatalf("deferred: %q", r.Deferred)
	}
	request.Defer = false
	first := change("README.md", "second")
	if len(first.Files) != 2 {
		t.Fatalf("an incomplete read was reused: %q", paths(first.Files))
	}
	if r := change("README.md", "third"); selector.calls > 0 || !cmp.Equal(r.Files, first.Files) || r.RelevantFiles != 2 {
		t.Errorf("a commit without inputs took %d selections: %+v", selector.calls, r)
	}
	r := change("maps/a", "2")
	if r.Files[1].SHA256 != sum("2") || &r.Files[0].Content[0] != &first.Files[0].Content[0] {
		t.Errorf("the data file is stale, or the configuration was read again: %+v", r.Files)
	}
}

func TestI17ContentThatNobodyHasIsNotAnEmptyFile(t *testing.T) {
	request := dataRequest("", new(memoryStore))
	request.Cache = new(ReadCache)
	for _, cache := range []*cachedRead{nil, newCachedRead(request, Limits{}.withDefaults())} {
		if err := cache.complete(&Result{Files: []File{{Path: productionList}}}); !errors.Is(err, ErrWorker) {
			t.Errorf("got %v, want ErrWorker", err)
		}
	}
}

// The child reads untrusted input, so an unexpected call from it must not crash the node.
func TestCacheQueryWithoutACacheIsRefused(t *testing.T) {
	host := &caller{requests: []Request{{Environment: "production"}}}
	if _, err := host.cached(cacheQuery{All: true}); !errors.Is(err, errUnexpectedFrame) {
		t.Errorf("got %v, want %v", err, errUnexpectedFrame)
	}
}

// retainingStore counts its disk reads.
type retainingStore struct {
	memoryStore
	looks int
}

func (s *retainingStore) Retain(hash string) bool { return s.memoryStore.Has(hash) }

func (s *retainingStore) Has(hash string) bool {
	s.looks++
	return s.memoryStore.Has(hash)
}

func TestOnlyReturningDataFilesAreLookedUpOnDisk(t *testing.T) {
	s := newSite(t)
	m := s.open(s.fileURL())
	store := new(retainingStore)
	cache := new(ReadCache)
	for _, content := range []string{"first", "second", "first"} {
		files := map[string]string{productionList: "maps/*", "maps/a": content, "maps/b": "unchanged"}
		request := dataRequest(s.repo.Commit(gitserver.Change{Files: gitserver.Texts(files)}), nil)
		request.Store = store
		request.Cache = cache
		read(t, m, request)
	}
	if store.looks != 1 {
		t.Errorf("%d looks at the disk, want 1", store.looks)
	}
}
