//go:build !quicktest

package gitsync

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

func TestManyFilesAreFetchedOnceInBoundedRequests(t *testing.T) {
	s := newSite(t)
	s.allowFilters()
	files := map[string]string{}
	for i := range maxWants + 1 {
		files[fmt.Sprint("environments/production/layers/", i)] = fmt.Sprint(i)
	}
	commit := s.repo.Commit(gitserver.Change{Files: sample(files)})
	var wanted atomic.Int64
	s.http.Behave(gitserver.Fetch, func(w http.ResponseWriter, r *http.Request, normal http.Handler, _ <-chan struct{}) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		wants := bytes.Count(body, []byte("want "))
		if wants > maxWants {
			t.Errorf("one request names %d objects, and the limit is %d", wants, maxWants)
		}
		wanted.Add(int64(wants))
		normal.ServeHTTP(w, r)
	})
	mirror := s.open(s.httpURL(), func(c *Config) { c.Limits.MaxFiles = 2 * maxWants })

	result := read(t, mirror, dataRequest(commit, &memoryStore{}))

	const otherObjects = 100 // the commit and the sample files
	if got := wanted.Load(); got <= maxWants || got > maxWants+otherObjects || len(result.Files) <= maxWants {
		t.Errorf("%d objects were requested for %d files", got, len(result.Files))
	}
}

// A blob of 110 MiB arrives as 110 KB. The child stays under its limit or ends with a typed error, and the next good
// commit is read.
func TestChildMemoryLimit(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.repo.Commit(gitserver.Change{Files: sample(nil)})
	worker := smallWorker(t)
	limited := func(c *Config) { c.Limits.FetchMemoryBytes = 64 * mib }
	bomb := func(c *Config) { c.Branch = "bomb" }
	files := sample(nil)
	files["environments/production/zeros"] = gitserver.File{SHA: s.repo.Zeros(110 * mib)}
	sha := s.repo.Commit(gitserver.Change{Files: files, Branch: "bomb"})
	request := Request{Commit: sha, Environment: "production"}
	if _, err := s.open(s.fileURL(), worker, limited, bomb).Read(t.Context(), request); !errors.Is(err, ErrRejectedTree) {
		t.Errorf("read in place: %v", err)
	}
	if _, err := s.open(s.httpURL(), worker, limited, bomb).Read(t.Context(), request); !errors.Is(err, ErrMemory) && !errors.Is(err, ErrRejectedTree) {
		t.Errorf("fetched: %v", err)
	}
	m := s.open(s.httpURL(), worker, limited)
	read(t, m, Request{Commit: head(t, m)})
}
