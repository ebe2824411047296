package hostile

import (
	"context"
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/reconciler/leader"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// maxResident is how much memory the fetching process may take in every case. The node itself stays within the rest
// of 512 MB.
const maxResident = 256 << 20

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// reader reads a site as a leader does, and notes how much memory its processes took.
type reader struct {
	t      *testing.T
	config gitsync.Config
	peak   *peak
}

// peak reads the memory of fetching processes from the log.
type peak struct {
	mu    sync.Mutex
	bytes int64
}

func (p *peak) Write(line []byte) (int, error) {
	var attributes map[string]any
	if err := json.Unmarshal(line, &attributes); err != nil {
		return 0, err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if resident, ok := attributes[logtext.PeakMemoryKey]; ok {
		p.bytes = max(p.bytes, int64(resident.(float64)))
	}
	return len(line), nil
}

func (p *peak) highest() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes
}

func newReader(t *testing.T, url string) *reader {
	t.Helper()
	p := &peak{}
	return &reader{t: t, peak: p, config: gitsync.Config{
		URL: url, Branch: branch, MirrorDir: filepath.Join(t.TempDir(), "mirror"), Executable: harness.Binary(t),
		Logger: slog.New(slog.NewJSONHandler(p, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}}
}

// outcome is the result of reading the head of the branch for an environment.
type outcome struct {
	code, text string
	result     *gitsync.Result
}

// look polls the site and reads the head of its branch for both environments at once, within these limits. deployed
// is the commit that is served.
func (r *reader) look(deployed string, limits gitsync.Limits) (attacked, neighbour outcome) {
	r.t.Helper()
	config := r.config
	config.Limits = limits
	m, err := gitsync.Open(config)
	if err != nil {
		r.t.Fatal(err)
	}
	defer m.Close()
	head, err := m.Head(context.Background())
	if err != nil {
		o := outcome{code: gitsync.Code(err), text: err.Error()}
		return o, o
	}
	found := map[string]outcome{}
	var requests []gitsync.Request
	for _, name := range []string{Environment, Neighbour} {
		requests = append(requests, gitsync.Request{Commit: head, Deployed: deployed, Environment: name})
	}
	m.ReadEach(context.Background(), requests, func(i int, result *gitsync.Result, err error) {
		found[requests[i].Environment] = r.meaning(requests[i], result, err)
	})
	return found[Environment], found[Neighbour]
}

// meaning returns how a leader judges what was read.
func (r *reader) meaning(request gitsync.Request, result *gitsync.Result, err error) outcome {
	env := &fsm.Environment{Name: request.Environment, Branch: branch}
	blobs, openErr := blobstore.Open(blobstore.Config{Directory: filepath.Join(r.t.TempDir(), "data")})
	if openErr != nil {
		r.t.Fatal(openErr)
	}
	watcher := leader.NewBranchWatcher(&fsm.Settings{}, branch, blobs)
	c := watcher.Find(fsm.New(), env, request.Commit, func(gitsync.Request) (*gitsync.Result, error) { return result, err }).Candidate
	o := outcome{code: Accepted, text: strings.Join(append(c.Problems, c.Err), "\n"), result: result}
	switch {
	case c.Absent:
		o.code = Absent
	case c.Code != "":
		o.code = c.Code
	case c.ReasonCode != "":
		o.code = c.ReasonCode
	}
	return o
}

func (c Case) limits() gitsync.Limits {
	limits := gitsync.Limits{FetchTimeout: 5 * time.Minute} // long enough for a busy machine
	if c.Slow {
		limits.FetchTimeout = 1500 * time.Millisecond
	}
	if c.Limits != nil {
		c.Limits(&limits)
	}
	return limits
}

// inherited returns the highest memory of this process. Linux passes it on to a new child, which reports it as its
// own (exec_mmap in fs/exec.c). With the race detector this test takes more memory than its child.
func inherited() int64 {
	var own syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &own); err != nil {
		return 0
	}
	return own.Maxrss << 10
}

// Each attack leads to its error. It stays within the memory limit, puts no control characters into the error, and
// deletes nothing (I17). It has no effect any more when the server and the branch are good again.
func TestHostileRepositories(t *testing.T) {
	t.Parallel()
	for _, c := range Cases() {
		t.Run(c.ID(), func(t *testing.T) {
			t.Parallel()
			s := NewSite(t)
			r := newReader(t, s.URL)
			if o, _ := r.look("", gitsync.Limits{}); o.code != Accepted {
				t.Fatalf("the good commit: %s: %s", o.code, o.text)
			}
			deployed := s.Good
			c.Attack(s)
			o, neighbour := r.look(deployed, c.limits())
			if !c.Comes(o.code) {
				t.Fatalf("it comes to %s, not to %s: %s", o.code, c.Code, o.text)
			}
			if c.Local() && neighbour.code != Accepted {
				t.Errorf("the other environment comes to %s: %s", neighbour.code, neighbour.text)
			}
			if c.Check != nil {
				if err := c.Check(o.result); err != nil {
					t.Error(err)
				}
			}
			if strings.ContainsAny(o.text, "\x00\x1b\u202e") || len(o.text) > 100_000 {
				t.Errorf("the error is %q", o.text)
			}
			if bytes := r.peak.highest(); bytes > max(maxResident, inherited()) {
				t.Errorf("it took %d MiB", bytes>>20)
			}
			s.Recover()
			if o, _ := r.look(deployed, gitsync.Limits{}); o.code != Accepted || len(o.result.Files) != 1 || o.result.Relation != gitsync.FastForward {
				t.Errorf("afterwards: %s: %s", o.code, o.text)
			}
			t.Logf("%s; at most %d MiB", o.code, r.peak.highest()>>20)
		})
	}
}
