package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/cluster"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// startSupervisor runs a node until the context ends. The channel gets its result.
func startSupervisor(ctx context.Context, t *testing.T, s *supervisor) chan error {
	t.Helper()
	if err := s.begin(ctx); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.run(ctx) }()
	return ended
}

// A node whose disk takes no writes serves all the time, decides nothing, writes nothing, and says why. When the disk can
// be written again, it takes part again by itself (I3, I6, I14).
func TestServesWhileTheDiskTakesNoWrites(t *testing.T) {
	settings, process, collections := oneNode(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	servers := &supervisor{config: settings, process: process}
	ended := startSupervisor(ctx, t, servers)
	awaitCities(ctx, t, collections, ended)
	first := servers.current.Load()

	// From now on, each request has to be answered with the layers.
	asking, stopAsking := context.WithCancel(ctx)
	asked := make(chan error, 1)
	go func() {
		for asking.Err() == nil {
			if answer := get(ctx, collections); !strings.Contains(answer, `"cities"`) {
				asked <- fmt.Errorf("it answers %s", answer)
				return
			}
		}
		asked <- nil
	}()

	first.left <- fmt.Errorf("%w: raft.db: %w", cluster.ErrDiskFailed, syscall.ENOSPC)
	aside := awaitNext(t, servers, first, ended)
	if aside.aside == nil {
		t.Fatal("the next server takes part")
	}
	if _, err := (callers{aside.cluster}).Propose(ctx, "", 0, nil, &pb.Payload{}); cluster.Class(err) != "no_quorum" || !strings.Contains(err.Error(), "no space left") {
		t.Errorf("a decision: %v", err)
	}
	_, statusErr := (&nodes{cluster: aside.cluster, self: aside.cluster.NodeID(), local: aside.node}).NodeStatus(ctx, aside.cluster.NodeID())
	if reason, ok := errors.AsType[admin.AsideError](statusErr); !ok || !strings.Contains(string(reason), "no space left") {
		t.Errorf("its own status: %v", statusErr)
	}
	ready := httptest.NewRecorder() // over the network, the server before may still answer
	aside.web.Handler().ServeHTTP(ready, httptest.NewRequest(http.MethodGet, "/health/ready", nil))
	if said := ready.Body.String(); !strings.Contains(said, `"ready":true`) || !strings.Contains(said, "disk-not-writable") {
		t.Errorf("its health: %s", said)
	}

	again := awaitNext(t, servers, aside, ended)
	if again.aside != nil {
		t.Fatalf("it stands aside again: %v", again.aside)
	}
	if _, err := again.cluster.Linearize(ctx); err != nil { // waits for a leader
		t.Fatalf("it does not take part again: %v", err)
	}
	stopAsking()
	if err := wait.Receive(t, asked); err != nil {
		t.Error(err)
	}
	stop()
	if err := wait.Receive(t, ended); err != nil {
		t.Errorf("the node stopped with %v", err)
	}
}

// A failed write to the log is one whatever its cause: bbolt returns some causes only as text.
func TestUnwritten(t *testing.T) {
	for _, c := range []struct {
		err  error
		want bool
	}{
		{fmt.Errorf("%w: raft.db: mmap allocate error: %s", cluster.ErrDiskFailed, syscall.EROFS), true},
		{fmt.Errorf("the activation journal: %w", syscall.ENOSPC), true},
		{cluster.ErrDamagedSnapshot, false},
		{nil, false},
	} {
		if got := unwritten(c.err); got != c.want {
			t.Errorf("%v: %t", c.err, got)
		}
	}
}

func awaitNext(t *testing.T, servers *supervisor, before *Server, ended <-chan error) *Server {
	t.Helper()
	patience := time.NewTimer(time.Minute)
	defer patience.Stop()
	for servers.current.Load() == before {
		select {
		case err := <-ended:
			t.Fatalf("the node ended: %v", err)
		case <-patience.C:
			t.Fatal("no other server takes its place")
		case <-time.After(10 * time.Millisecond):
		}
	}
	return servers.current.Load()
}

// A node that starts on a disk without room serves what it has, and changes no file. A new node has nothing to serve, and
// says why it cannot start.
func TestStartsWithoutRoom(t *testing.T) {
	settings, process, collections := oneNode(t)
	full := fmt.Errorf("writing: %w", syscall.ENOSPC)
	if _, err := (&supervisor{config: settings, process: process}).open(t.Context(), full); err == nil {
		t.Error("a node that never served anything starts")
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	node := &supervisor{config: settings, process: process}
	ended := startSupervisor(ctx, t, node)
	awaitCities(ctx, t, collections, ended)
	stop()
	if err := wait.Receive(t, ended); err != nil {
		t.Fatal(err)
	}

	before := filesIn(t, settings.Cluster.DataDirectory)
	ctx, stop = context.WithCancel(t.Context())
	defer stop()
	aside, err := (&supervisor{config: settings, process: process}).open(ctx, full)
	if err != nil {
		t.Fatal(err)
	}
	go func() { ended <- aside.Run(ctx) }()
	awaitCities(ctx, t, collections, ended)
	stop()
	if err := wait.Receive(t, ended); err != nil {
		t.Error(err)
	}
	if after := filesIn(t, settings.Cluster.DataDirectory); after != before {
		t.Errorf("it wrote to its data directory:\n%s\nbefore:\n%s", after, before)
	}
}

// filesIn lists the files below a directory, with size and time of change.
func filesIn(t *testing.T, directory string) string {
	t.Helper()
	var list strings.Builder
	err := filepath.Walk(directory, func(path string, info os.FileInfo, err error) error {
		if err == nil {
			fmt.Fprintln(&list, path, info.Size(), info.ModTime().UnixNano())
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return list.String()
}
