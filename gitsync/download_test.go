package gitsync

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// reports records the highest progress of a read, and its largest file.
type reports struct{ done, largest int64 }

func (r *reports) Fetched(done, total int64) {
	r.done = max(r.done, done)
	r.largest = max(r.largest, total)
}

func TestLargeAndMissingFilesAreDeferred(t *testing.T) {
	small := "small"
	large := strings.Repeat("x", 3*mib)
	for name, test := range map[string]struct {
		local, filters bool
		deferred       int
	}{
		"a local repository":       {local: true, deferred: 1},
		"a server without filters": {deferred: 1},
		"a server with filters":    {filters: true, deferred: 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			url := s.httpURL()
			if test.local {
				url = s.fileURL()
			} else if test.filters {
				s.allowFilters()
			}
			files := map[string]string{productionList: "export/*", "export/small": small, "export/large": large, "export/twin": large}
			m := s.open(url, inChild(t))
			store := &memoryStore{}
			progress := &reports{}
			request := dataRequest(s.repo.Commit(gitserver.Change{Files: sample(files)}), store)
			request.Defer = true
			request.Progress = progress
			quick := read(t, m, request)
			if len(quick.Deferred) != test.deferred || store.Has(sum(large)) || store.Has(sum(small)) == test.filters {
				t.Fatalf("deferred %v, and read %v", quick.Deferred, paths(quick.Files))
			}
			request.Fetch = strings.Join(quick.Deferred, " ")
			if whole := read(t, m, request); len(whole.Deferred) > 0 || len(whole.Files) != len(quick.Files)+test.deferred+1 || !store.Has(sum(large)) {
				t.Fatalf("then deferred %v, and read %v", whole.Deferred, paths(whole.Files))
			}
			if progress.largest != 3*mib || progress.done < 2*mib {
				t.Errorf("the progress was %+v", progress)
			}
			request.Fetch = ""
			if again := read(t, m, request); len(again.Deferred) > 0 {
				t.Errorf("files that are stored are deferred: %v", again.Deferred)
			}
		})
	}
}

// heldDownload is a read whose download the server delays until release is called.
type heldDownload struct {
	*site
	mirror  *Mirror
	store   *memoryStore
	content string
	release func()
	result  chan error
}

func holdDownload(ctx context.Context, t *testing.T) *heldDownload {
	h := &heldDownload{site: newSite(t), store: &memoryStore{}, result: make(chan error, 1)}
	h.allowFilters()
	commit, content := h.nightly(1)
	h.mirror = h.open(h.httpURL(), inChild(t))
	h.content = content
	request := dataRequest(commit, h.store)
	request.Defer = true
	request.Fetch = read(t, h.mirror, request).Deferred[0]
	arrived := make(chan struct{}, 1)
	released := make(chan struct{})
	h.release = sync.OnceFunc(func() { close(released) })
	h.http.Behave(gitserver.Fetch, func(w http.ResponseWriter, r *http.Request, normal http.Handler, closing <-chan struct{}) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		if bytes.Contains(body, []byte(request.Fetch)) {
			arrived <- struct{}{}
			select {
			case <-released:
			case <-closing:
			}
		}
		normal.ServeHTTP(w, r)
	})
	go func() {
		_, err := h.mirror.Read(ctx, request)
		h.result <- err
	}()
	select {
	case <-arrived:
	case err := <-h.result:
		t.Fatalf("the download ended: %v", err)
	case <-time.After(time.Minute):
		t.Fatal("the download did not start")
	}
	return h
}

func (h *heldDownload) folders() []string {
	found, _ := filepath.Glob(filepath.Join(h.mirror.config.MirrorDir, "*", downloadPrefix+"*"))
	return found
}

// I22: a new commit is fetched and read while a download of an earlier one hangs.
func TestDownloadDelaysNoOtherRead(t *testing.T) {
	h := holdDownload(t.Context(), t)
	commit, content := h.nightly(2)
	readsContent(t, h.mirror, commit, content)
	h.release()
	if err := wait.Receive(t, h.result); err != nil || !h.store.Has(sum(h.content)) || len(h.folders()) > 0 {
		t.Errorf("%v; left: %v", err, h.folders())
	}
}

func TestCancelledDownloadIsSweptByTheNextRead(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	h := holdDownload(ctx, t)
	cancel()
	if err := wait.Receive(t, h.result); !errors.Is(err, context.Canceled) || len(h.folders()) != 1 {
		t.Fatalf("%v; left: %v", err, h.folders())
	}
	commit, content := h.nightly(2)
	readsContent(t, h.mirror, commit, content)
	if len(h.folders()) > 0 {
		t.Errorf("left: %v", h.folders())
	}
}

// The removal of data must not wait for a download, nor let it bring the data back. That is no fault of the disk.
func TestForgetEndsADownload(t *testing.T) {
	h := holdDownload(t.Context(), t)
	must(t, Forget(t.Context(), h.mirror.config.MirrorDir))
	h.release()
	if err := wait.Receive(t, h.result); !errors.Is(err, ErrUnavailable) || mirrorSize(h.mirror) != 0 {
		t.Errorf("%v; the mirror has %d bytes", err, mirrorSize(h.mirror))
	}
}

func TestKilledChildIsRetriedTwice(t *testing.T) {
	for kills, want := range map[int]error{2: nil, 3: ErrWorker} {
		s := newSite(t)
		commit := s.repo.Commit(gitserver.Change{Files: sample(nil)})
		m := s.open(s.fileURL(), inChild(t), func(c *Config) {
			child := filepath.Join(t.TempDir(), "child")
			attempts := filepath.Join(t.TempDir(), "attempts")
			script := fmt.Sprintf("#!/bin/sh\necho >>%[1]q\n[ $(wc -l <%[1]q) -le %[2]d ] && kill -9 $$\nexec %[3]q \"$@\"\n", attempts, kills, c.Executable)
			must(t, os.WriteFile(child, []byte(script), 0o700))
			c.Executable = child
		})
		if _, err := m.Read(t.Context(), Request{Commit: commit, Environment: "production"}); !errors.Is(err, want) {
			t.Errorf("%d kills: %v", kills, err)
		}
	}
}
