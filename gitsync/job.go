package gitsync

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/gitsync/retryafter"
)

// job has everything that a child needs to fetch and read. It is sent to the child with its secrets, and is never
// logged.
type job struct {
	URL string
	// Branch is empty if tags are followed.
	Branch     string
	Directory  string
	MirrorDir  string
	Username   string
	Password   string
	KeyFile    string
	KnownHosts string
	CAFile     string
	Limits     Limits
	Keys       Keys
	// Now is the time at which signatures must be valid.
	Now time.Time
	// Server is what polls found out about the server, or nil.
	Server *protocol.Discovery
	// Pause is the server's last Retry-After. While it is active, the job can only read what the mirror already has.
	Pause retryafter.Pause
	// Requests all name the same commit.
	Requests []task
	// filesOnly leaves out the history, which only a deployment needs. Such a job never runs in a child.
	filesOnly bool
}

// task is a Request as it travels to the child. Its Selector and its Store stay with the host.
type task struct {
	Request
	Selects, Streams, Caches bool
	Previous                 previousRead `json:",omitzero"`
	// DeployedBytes is the length of DeployedData in the pipe.
	DeployedBytes int `json:",omitempty"`
}

func tasks(requests ...Request) []task {
	list := make([]task, len(requests))
	for i, r := range requests {
		list[i] = task{Request: r, Selects: r.Selector != nil, Streams: r.Store != nil}
	}
	return list
}

func newJob(c Config, login protocol.Login, requests []Request) job {
	now := time.Now
	if c.ClusterTime != nil {
		now = c.ClusterTime
	}
	return job{
		URL: c.URL, Branch: c.Branch, Directory: c.Directory, MirrorDir: c.MirrorDir,
		Username: login.Username, Password: login.Password, KeyFile: login.KeyFile, KnownHosts: login.KnownHostsFile, CAFile: login.CAFile,
		Limits: c.Limits, Keys: c.Keys, Requests: tasks(requests...), Now: now(),
	}
}

// receiver gets the results of a job: first that the commit was fetched, then a result for each request, in order. An
// error of the receiver ends the job.
type receiver interface {
	host
	ready() error
	deliver(result *Result, err error) error
}

// objectStore opens the objects of a repository. doubt is nil, or says what is wrong with those that it opened before.
type objectStore func(ctx context.Context, doubt error) (*objects, error)

// run does the work in this process. An error fails all requests that have no result yet.
func (j job) run(ctx context.Context, to receiver, report func(mirrorEvent)) error {
	r, err := protocol.Parse(j.URL)
	if err != nil {
		return err
	}
	if r.Scheme == "file" {
		return j.each(ctx, localObjects(r.Path, progressTo(to)), isStale, to)
	}
	dir, err := openMirrorDir(j.MirrorDir, j.identity())
	if err != nil {
		return err
	}
	source, err := protocol.NewSource(r, j.login(), j.Limits.MaxTransferBytes, j.Server)
	if err != nil {
		return err
	}
	defer source.Close()
	var pauses retryafter.Tracker
	pauses.Extend(j.Pause)
	ctx = retryafter.NewContext(ctx, &pauses)
	f := fetcher{dir: dir, source: source, branch: j.Branch, limits: j.Limits, progress: progressTo(to), report: report}
	return j.each(ctx, f.objectStore(j.Requests[0].Commit), needsClone, to)
}

// each executes the requests. If a result shows that the opened repository may be damaged, it is opened again, once.
func (j job) each(ctx context.Context, open objectStore, doubtful func(error) bool, to receiver) error {
	store, err := j.open(ctx, open, nil)
	if err != nil {
		return err
	}
	defer func() { store.Close() }()
	if err := to.ready(); err != nil {
		return err
	}
	again := true
	for _, request := range j.Requests {
		result, err := j.read(ctx, store, request, to)
		if again && doubtful(err) {
			again = false
			var fresh *objects
			fresh, err = j.open(ctx, open, err)
			if err == nil {
				store.Close()
				store = fresh
				result, err = j.read(ctx, store, request, to)
			}
		}
		if err := to.deliver(result, err); err != nil {
			return err
		}
	}
	return nil
}

// open opens the objects, and fetches the configuration of all requests at once if a mirror lacks it.
func (j job) open(ctx context.Context, open objectStore, doubt error) (*objects, error) {
	store, err := open(ctx, doubt)
	if err != nil {
		return nil, err
	}
	store.directory = j.Directory
	if store.fetchBlobs == nil {
		return store, nil
	}
	if err := store.fetch(ctx, j.configuration(ctx, store)); err != nil && !needsClone(err) {
		store.Close()
		return nil, err
	}
	return store, nil
}

// configuration lists the files that the requests will certainly read. It passes over faults, which the read of the
// environment finds again.
func (j job) configuration(ctx context.Context, store *objects) []entry {
	head, err := store.commit(plumbing.NewHash(j.Requests[0].Commit))
	if err != nil {
		return nil
	}
	files := map[entry]bool{}
	for _, request := range j.Requests {
		l := listing{tree: store, limits: j.Limits}
		parts, err := store.roots(head.tree, request.Environment)
		if err != nil {
			continue
		}
		if parts.folders() != request.Previous.Inputs.Folders {
			if _, err := l.environment(ctx, parts, request.Environment); err != nil {
				continue
			}
		}
		for _, file := range append(l.files, entry{hash: parts.policy}) {
			if !inDataFolder(file.path) && !file.hash.IsZero() {
				files[entry{hash: file.hash}] = true
			}
		}
	}
	return slices.Collect(maps.Keys(files))
}

// progressTo tells a host each time that progressBytes were unpacked.
func progressTo(h host) repository.Progress {
	pending := 0
	return func(bytes int) {
		pending += bytes
		if pending >= progressBytes {
			h.progress(int64(pending))
			pending = 0
		}
	}
}

// read reads one environment. A panic comes from a damaged or hostile object that the library did not expect, and is
// reported as ErrDamaged.
func (j job) read(ctx context.Context, store *objects, request task, h host) (result *Result, err error) {
	defer func() {
		if p := recover(); p != nil {
			result = nil
			err = fmt.Errorf("%w: %v", ErrDamaged, p)
		}
	}()
	return j.readCommit(ctx, store, newCollector(store, request, h, j.Limits))
}

// localObjects reads a local repository in place. A repack that runs at the same time may remove a pack that was just
// found, so a missing object is looked up once more with fresh indexes.
func localObjects(dir string, progress repository.Progress) objectStore {
	return func(context.Context, error) (*objects, error) {
		layout, err := repository.Find(dir)
		if err != nil {
			return nil, err
		}
		return openObjects(layout, "", progress)
	}
}

func isStale(err error) bool { return isDamage(err) || errors.Is(err, ErrCommitNotFound) }

func (j job) login() protocol.Login {
	return protocol.Login{Username: j.Username, Password: j.Password, KeyFile: j.KeyFile, KnownHostsFile: j.KnownHosts, CAFile: j.CAFile}
}

// identity names the repository and branch of a mirror. A mirror with another identity is not used.
func (j job) identity() string { return protocol.Redact(j.URL) + " " + j.Branch }

func isDamage(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, ErrMissingObject)
}
