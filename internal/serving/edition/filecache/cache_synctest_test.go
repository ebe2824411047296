package filecache

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/export"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const fileBytes = 100

// lab is a running cache on a disk whose free space the test sets.
type lab struct {
	*Cache

	t         *testing.T
	available atomic.Int64
}

func newLab(t *testing.T, budget int64) *lab {
	l := &lab{t: t}
	l.available.Store(1 << 40)
	l.Cache = New(Config{Directory: filepath.Join(t.TempDir(), "editions"), Budget: budget, Available: l.available.Load})
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = l.Run(ctx) })
	t.Cleanup(func() {
		stop()
		wait.Done(t, running.Wait)
	})
	return l
}

// source describes a test file, which takes a second to build and consists of one repeated letter.
type source struct {
	letter  string
	failure error
	builds  atomic.Int64
	ended   atomic.Bool
}

func (s *source) content() []byte { return []byte(strings.Repeat(s.letter, fileBytes)) }

func (s *source) file() File {
	return File{
		Key:     Key{Layer: s.letter},
		Current: func(context.Context) bool { return !s.ended.Load() },
		Write: func(ctx context.Context, path string) error {
			s.builds.Add(1)
			if err := os.WriteFile(path, s.content(), 0o600); err != nil {
				return err
			}
			select {
			case <-time.After(time.Second):
				return s.failure
			case <-ctx.Done():
				return ctx.Err()
			}
		},
	}
}

func (l *lab) open(s *source, abort func()) *Reader {
	l.t.Helper()
	reader, err := l.Open(l.t.Context(), s.file(), abort)
	if err != nil {
		l.t.Fatal(err)
	}
	return reader
}

func (l *lab) read(s *source) {
	l.t.Helper()
	reader := l.open(s, nil)
	defer reader.Close()
	content, err := io.ReadAll(reader.File)
	if err != nil || string(content) != string(s.content()) || reader.Info != (Info{sha256.Sum256(content), fileBytes}) {
		l.t.Errorf("%q, %v, %v", content, reader.Info, err)
	}
}

// expectOnDisk checks which files are on disk. `want` has the letter of each file, in any order.
func (l *lab) expectOnDisk(want string) {
	l.t.Helper()
	paths, _ := filepath.Glob(filepath.Join(l.config.Directory, "*"))
	var got string
	for _, path := range paths {
		content, _ := os.ReadFile(path)
		got += string(content[:1])
	}
	if len(got) != len(want) || strings.Trim(got, want) != "" {
		l.t.Errorf("the disk has %q, want %q", got, want)
	}
}

func TestBuildOutlastsItsFirstClientAndServesAll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 0)
		a := &source{letter: "a"}
		impatient, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		if _, err := l.Stat(impatient, a.file()); !errors.Is(err, context.DeadlineExceeded) {
			t.Fatal(err)
		}
		var readers sync.WaitGroup
		for range 50 {
			readers.Go(func() { l.read(a) })
		}
		wait.Done(t, readers.Wait)
		if a.builds.Load() != 1 {
			t.Errorf("%d builds", a.builds.Load())
		}
	})
}

func TestEvictionKeepsRecentFilesAndAllChecksums(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 2*fileBytes)
		a := &source{letter: "a"}
		b := &source{letter: "b"}
		c := &source{letter: "c"}
		for _, s := range []*source{a, b, a, c} {
			l.read(s)
			time.Sleep(time.Second)
		}
		l.expectOnDisk("ac")
		if info, err := l.Stat(t.Context(), b.file()); err != nil || info.SHA256 != sha256.Sum256(b.content()) || b.builds.Load() != 1 {
			t.Errorf("%v, %v, after %d builds", info, err, b.builds.Load())
		}
		l.read(b)
		l.expectOnDisk("bc")
	})
}

func TestFilesThatAreBeingSentCountForTheBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, fileBytes)
		a := &source{letter: "a"}
		b := &source{letter: "b"}
		sending := l.open(a, nil)
		a.ended.Store(true)
		if _, err := l.Open(t.Context(), b.file(), nil); !errors.Is(err, ErrNoRoom) {
			t.Errorf("beside a deleted file that is still open: %v", err)
		}
		sending.Close()
		time.Sleep(time.Minute)
		l.read(b)
		l.expectOnDisk("b")
	})
}

func TestFileThatCannotFitEvictsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 2*fileBytes)
		large := &source{letter: "ll"}
		defer l.open(&source{letter: "s"}, nil).Close()
		l.read(&source{letter: "i"})
		if _, err := l.Stat(t.Context(), large.file()); !errors.Is(err, ErrNoRoom) {
			t.Errorf("beside a file that is being sent: %v", err)
		}
		l.expectOnDisk("si")
	})
}

func TestFilesGiveWayOnADiskThatFillsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 0)
		l.read(&source{letter: "a"})
		l.available.Store(fileBytes / 2)
		time.Sleep(time.Second)
		l.expectOnDisk("")
	})
}

func TestFailuresAreRemembered(t *testing.T) {
	for failure, want := range map[error][3]int64{
		export.ErrTooLarge:      {1, 1, 1},
		errors.New("I/O error"): {1, 1, 2},
		admission.ErrBusy:       {1, 2, 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newLab(t, 0)
			a := &source{letter: "a", failure: failure}
			for i, pause := range []time.Duration{0, 5 * time.Second, time.Hour} {
				time.Sleep(pause)
				if _, err := l.Stat(t.Context(), a.file()); !errors.Is(err, failure) || a.builds.Load() != want[i] {
					t.Errorf("%v, request %d: %v after %d builds", failure, i+1, err, a.builds.Load())
				}
				l.expectOnDisk("")
			}
		})
	}
}

func TestEraseEndsBuildsAndTransfersOfEndedEditionsOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 0)
		kept := &source{letter: "k"}
		sent := &source{letter: "s"}
		building := &source{letter: "b"}
		other := l.open(kept, func() { t.Error("the transfer of a current file was aborted") })
		defer other.Close()
		aborted := make(chan struct{})
		transfer := l.open(sent, func() { close(aborted) })
		var closed atomic.Bool
		var clients sync.WaitGroup
		defer wait.Done(t, clients.Wait)
		clients.Go(func() {
			<-aborted
			time.Sleep(time.Millisecond)
			closed.Store(true)
			transfer.Close()
		})
		clients.Go(func() {
			if _, err := l.Stat(t.Context(), building.file()); !errors.Is(err, ErrEnded) {
				t.Errorf("the client of the build gets %v", err)
			}
		})
		synctest.Wait()
		l.expectOnDisk("ksb")
		sent.ended.Store(true)
		building.ended.Store(true)
		if err := l.Erase(t.Context()); err != nil || !closed.Load() {
			t.Errorf("%v; the transfer has ended: %t", err, closed.Load())
		}
		l.expectOnDisk("k")
	})
}

// No time passes, and no build is cancelled, so only Erase itself can delete the file.
func TestEraseDeletesAnIdleFileBeforeItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 0)
		a := &source{letter: "a"}
		l.read(a)
		synctest.Wait()
		a.ended.Store(true)
		if err := l.Erase(t.Context()); err != nil {
			t.Error(err)
		}
		l.expectOnDisk("")
	})
}

func TestEraseReportsAFileThatStaysOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, 0)
		a := &source{letter: "a"}
		defer l.open(a, func() {}).Close()
		a.ended.Store(true)
		if err := l.Erase(t.Context()); err == nil {
			t.Error("the erasure is reported as finished")
		}
	})
}

func TestLostFilesAreBuiltAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, fileBytes)
		a := &source{letter: "a"}
		l.read(a)
		New(l.config) // a new cache deletes the files that it finds
		l.expectOnDisk("")
		l.read(a)
		paths, _ := filepath.Glob(filepath.Join(l.config.Directory, "*"))
		if err := os.Truncate(paths[0], 1); err != nil {
			t.Fatal(err)
		}
		l.read(a)
		l.expectOnDisk("a")
	})
}

func TestStoppedCacheStartsNoBuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cache := New(Config{Directory: t.TempDir()})
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		_ = cache.Run(ended)
		a := &source{letter: "a"}
		if _, err := cache.Stat(t.Context(), a.file()); !errors.Is(err, errStopped) || a.builds.Load() != 0 {
			t.Errorf("got %v after %d builds", err, a.builds.Load())
		}
	})
}
