//go:build system && slow

package editions

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// event is something that happens to the cluster while clients are in the middle of downloading a layer.
type event struct {
	name    string
	prepare func()
	happen  func()
	// `changes` lists the layers that get a new edition through the event. Unfinished downloads of these layers must
	// fail.
	changes []string
}

func (p *publisher) events(random *rand.Rand, replica *harness.Node) []event {
	backup := filepath.Join(p.T.TempDir(), "backup")
	both := []string{capturedLayer, fileLayer}
	nothing := func() {}
	publishBoth := func() {
		p.deploy()
		p.capture()
	}
	return []event{
		{"a deployment", nothing, p.deploy, []string{fileLayer}},
		{"a capture", nothing, p.capture, []string{capturedLayer}},
		{"a rollback", p.deploy, func() {
			p.Honua(0, "", "deployment", "rollback", "-e", production, "--reason", "a wrong export")
		}, []string{fileLayer}},
		{"a rollback of a capture", p.capture, func() {
			p.Honua(0, "", "capture", "rollback", capturedLayer, "-e", production, "--reason", "a wrong load")
		}, []string{capturedLayer}},
		{"a restore", func() {
			p.Honua(0, "", "cluster", "snapshot", "save", backup)
			p.capture()
		}, func() {
			p.Honua(0, "", "cluster", "snapshot", "restore", backup, "--yes", "--reason", "a drill")
		}, nil}, // the cluster may read the table again at once
		{"a lagging replica", nothing, func() {
			p.Must(replica.Signal(syscall.SIGSTOP))
			publishBoth()
			p.Must(replica.Signal(syscall.SIGCONT))
		}, both},
		{"a restart", nothing, func() {
			n := seed.Pick(random, p.Nodes...)
			n.Stop()
			n.Start()
			n.AwaitReady()
		}, nil},
		{"a killed leader", nothing, func() {
			leader := p.Leader()
			leader.Kill()
			publishBoth()
			leader.Start() // the restarted node serves the earlier editions until it has caught up
		}, both},
	}
}

// I31: whatever happens to the cluster, each finished download of a layer has exactly the rows of one load, never a
// mixture of two. If a download fails because the layer has a new edition, a fresh download must succeed. Some clients
// pause in the middle of a download while each event happens, and others download continuously.
func TestEveryFinishedCopyIsOnePublication(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.Get(t), 0))
	p := newPublisher(t)
	p.writeTable(p.nextLoad())
	p.writeFile(p.nextLoad())
	p.Start()
	replica := p.NewReplica(0)
	replica.Start()
	replica.AwaitReady()
	nodes := []string{replica.HTTP}
	for _, n := range p.Nodes {
		nodes = append(nodes, n.HTTP)
	}
	routes := [][]string{nodes, {startCache(t, nodes)}}

	var busy sync.WaitGroup
	defer wait.Done(t, busy.Wait)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var finished atomic.Int64
	for _, hosts := range routes {
		own := rand.New(rand.NewPCG(random.Uint64(), 0))
		busy.Go(func() { finished.Add(copyWithoutPause(ctx, t, own, hosts)) })
	}

	events := p.events(random, replica)
	random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	for _, e := range events {
		t.Log(e.name)
		e.prepare()
		p.awaitOneEdition(nodes)
		readers := startReaders(ctx, t, routes)
		e.happen()
		expired := readers.resume()
		for _, layer := range e.changes {
			if expired[layer] == 0 {
				t.Errorf("%s ended no copy of %s, so the readers have not met it", e.name, layer)
			}
		}
		if e.name == "a restart" && len(expired) > 0 {
			t.Errorf("a restart ended copies: %v", expired)
		}
		p.awaitOneEdition(nodes)
		readers.startAgain(ctx)
		if t.Failed() {
			t.FailNow()
		}
	}
	stop()
	wait.Done(t, busy.Wait)
	if finished.Load() < int64(len(events)) {
		t.Errorf("the busy readers finished only %d copies", finished.Load())
	}
}

// awaitOneEdition waits until no deployment is in progress, and all hosts serve the same GeoPackage for each layer.
func (p *publisher) awaitOneEdition(hosts []string) {
	p.T.Helper()
	p.AwaitSettled(production)
	harness.Eventually(p.T, harness.DeployWithin, func() error {
		for _, layer := range []string{capturedLayer, fileLayer} {
			var seen []string
			for _, host := range hosts {
				got, err := harness.Get(p.T.Context(), "http://"+host+"/ogc/collections/"+layer+"/files/"+layer+".gpkg")
				if err != nil || got.Header.Get("Honua-Edition") == "" {
					return fmt.Errorf("%s of %s: %v, %.200s", layer, host, err, got.Body)
				}
				seen = append(seen, got.Header.Get("Honua-Edition")+got.Header.Get("ETag"))
			}
			if len(slices.Compact(seen)) > 1 {
				return fmt.Errorf("the nodes serve %s as %v", layer, seen)
			}
		}
		return nil
	})
}

// copyWithoutPause downloads random layers by random methods until ctx ends, and returns how many downloads it has finished.
func copyWithoutPause(ctx context.Context, t *testing.T, random *rand.Rand, hosts []string) (finished int64) {
	for {
		r := &reader{t: t, layer: seed.Pick(random, capturedLayer, fileLayer), hosts: hosts, turn: random.IntN(len(hosts))}
		r.midway = func() { harness.Pause(ctx, time.Duration(random.IntN(40))*time.Millisecond) }
		_, err := r.copyOnce(ctx, seed.Pick(random, ways()...))
		switch {
		case ctx.Err() != nil:
			return finished
		case err == nil:
			finished++
		case !errors.Is(err, errExpired):
			t.Error(err)
			return finished
		}
	}
}

// waitingReaders has a client for each combination of layer, route (directly to the nodes, or through the nginx cache)
// and download method. Each client pauses after the first page or byte range of its download.
type waitingReaders struct {
	t       *testing.T
	all     []*waitingReader
	resumed chan struct{}
	ended   sync.WaitGroup
}

type waitingReader struct {
	*reader

	way way
	err error
}

// startReaders starts the readers, and returns once each has paused, or has finished because its download needed only one request.
func startReaders(ctx context.Context, t *testing.T, routes [][]string) *waitingReaders {
	readers := &waitingReaders{t: t, resumed: make(chan struct{})}
	for _, layer := range []string{capturedLayer, fileLayer} {
		for _, hosts := range routes {
			for i, w := range ways() {
				waiting := make(chan struct{})
				begun := sync.OnceFunc(func() { close(waiting) })
				r := &waitingReader{reader: &reader{t: t, layer: layer, hosts: hosts, turn: i}, way: w}
				r.midway = func() {
					begun()
					select {
					case <-readers.resumed:
					case <-ctx.Done():
					}
				}
				readers.all = append(readers.all, r)
				readers.ended.Go(func() {
					defer begun()
					_, r.err = r.copyOnce(ctx, w)
				})
				wait.Receive(t, waiting)
			}
		}
	}
	return readers
}

// resume lets the paused readers finish. For each layer, it returns the number of downloads that failed because their
// edition was replaced.
func (readers *waitingReaders) resume() (expired map[string]int) {
	close(readers.resumed)
	wait.Done(readers.t, readers.ended.Wait)
	expired = map[string]int{}
	for _, r := range readers.all {
		switch {
		case r.err == nil:
		case !errors.Is(r.err, errExpired):
			readers.t.Error(r.err)
		case len(r.hosts) > 1: // count only direct readers, as the cache may have served a checksum from before the last event
			expired[r.layer]++
		}
	}
	return expired
}

// startAgain repeats the downloads that failed because their edition was replaced. It allows a few attempts, because a
// lagging node may still direct the client to an outdated edition. The retries cannot hide a stale response in the
// nginx cache, because every attempt would get that same response.
func (readers *waitingReaders) startAgain(ctx context.Context) {
	for _, r := range readers.all {
		for attempt := 0; errors.Is(r.err, errExpired) && attempt < 3; attempt++ {
			_, r.err = r.copyOnce(ctx, r.way)
		}
		if r.err != nil {
			readers.t.Errorf("after starting again: %v", r.err)
		}
	}
}

// startCache runs nginx as a caching load balancer in front of the nodes, and returns its host and port.
func startCache(t *testing.T, nodes []string) string {
	t.Helper()
	dir := t.TempDir()
	host := fmt.Sprintf("127.0.0.1:%d", harness.TakePorts(t).Base())
	settings := `user root; pid nginx.pid; error_log error.log; daemon off; events {}
http {
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  proxy_cache_path cache keys_zone=layers:1m;
  upstream honua { server ` + strings.Join(nodes, " max_fails=0; server ") + ` max_fails=0; }
  server {
    listen ` + host + `;
    location / {
      proxy_pass http://honua; proxy_set_header Host $http_host; proxy_read_timeout 2s; proxy_next_upstream error timeout http_503;
      proxy_cache layers; proxy_cache_revalidate on; add_header X-Cache $upstream_cache_status;
    }
  }
}`
	file := filepath.Join(dir, "nginx.conf")
	if err := os.WriteFile(file, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	nginx, err := harness.StartProcess(exec.Command("nginx", "-p", dir, "-c", file), filepath.Join(dir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = nginx.Stop(syscall.SIGTERM) })
	harness.Eventually(t, harness.StartWithin, func() error {
		got, err := harness.Get(t.Context(), "http://"+host+"/ogc/collections")
		if err == nil && got.Header.Get("X-Cache") != "HIT" {
			err = fmt.Errorf("nginx does not cache: %v", got.Header)
		}
		return err
	})
	return host
}
