package server

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/connlimit"
	"github.com/honua-io/honua-gitops/internal/platform/logging"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestNodeServesItsRepositoryUntilItIsStopped(t *testing.T) {
	settings, process, collections := oneNode(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	node := &supervisor{config: settings, process: process}
	ended := startSupervisor(ctx, t, node)
	awaitCities(ctx, t, collections, ended)
	stop()
	if err := wait.Receive(t, ended); err != nil {
		t.Errorf("the node stopped with %v", err)
	}
}

// oneNode returns the settings of a cluster of one node that deploys the sample repository, and the address of its layers.
func oneNode(t *testing.T) (settings *config.Config, process Process, collections string) {
	t.Helper()
	dir := t.TempDir()
	ports := harness.TakePorts(t)
	at := func(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
	repository := filepath.Join(dir, "repository")
	data := filepath.Join(dir, "data")
	if _, err := newrepo.Create(repository, newrepo.Author{Name: "grace", Email: "grace@localhost"}, publicDevelopment); err != nil {
		t.Fatal(err)
	}
	if err := scaffold.WriteCities(data); err != nil {
		t.Fatal(err)
	}
	content, err := json.Marshal(map[string]any{
		"GitOps": map[string]any{
			"RepositoryUrl": "file://" + repository, "StateDirectory": filepath.Join(dir, "state"),
			"Watcher": map[string]any{"Environment": "development"},
		},
		"Registry": map[string]any{"DataDirectory": data},
		"Cluster": map[string]any{
			"NodeId": "node1", "DataDirectory": filepath.Join(dir, "cluster"), "BootstrapExpect": 1,
			"RaftAddress": at(ports.Base() + 1), "GossipAddress": at(ports.Base() + 2),
		},
		"Api": map[string]any{"GrpcAddress": at(ports.Base()), "HttpAddress": at(ports.HTTP())},
	})
	if err != nil {
		t.Fatal(err)
	}
	settings, err = config.Parse("appsettings.json", content, nil)
	if err != nil {
		t.Fatal(err)
	}
	return settings, Process{
		Logger: slog.New(slog.DiscardHandler), Recent: logging.NewRecent(recentBytes), Started: time.Now(),
		Exit: func(err error) { t.Errorf("the node wants to end its process: %v", err) },
	}, "http://" + at(ports.HTTP()) + "/ogc/collections"
}

// awaitCities waits until the node serves the layers of the sample repository.
func awaitCities(ctx context.Context, t *testing.T, collections string, ended <-chan error) {
	t.Helper()
	patience := time.NewTimer(time.Minute)
	defer patience.Stop()
	for answer := ""; !strings.Contains(answer, `"cities"`); answer = get(ctx, collections) {
		select {
		case err := <-ended:
			t.Fatalf("the node ended: %v", err)
		case <-patience.C:
			t.Fatalf("after a minute %s answers %s", collections, answer)
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// get returns the body of the answer, or the error as text.
func get(ctx context.Context, url string) string {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err.Error()
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

// The admin API has an answer for every class of errors of package cluster.
func TestClassesOfErrors(t *testing.T) {
	for err, want := range map[error]admin.Failure{
		cluster.ErrNoLeader: admin.NoQuorum, cluster.ErrOverloaded: admin.Overloaded, cluster.ErrTooLarge: admin.TooLarge,
		cluster.ErrUnknownOutcome: admin.UnknownOutcome, cluster.ErrUnknownNode: admin.UnknownNode, cluster.ErrUnreachable: admin.UnknownNode,
		cluster.ErrLastVoter: admin.MembershipRefused, cluster.ErrUnapplicable: admin.Unapplicable, cluster.ErrHalted: admin.Halted,
	} {
		if got := admin.Failure(cluster.Class(fmt.Errorf("wrapped: %w", err))); got != want {
			t.Errorf("%v is %q, want %q", err, got, want)
		}
	}
}

// The ports together accept no more connections than the limit for open files leaves room for, and a usual limit changes
// nothing.
func TestConnectionsWithinTheFileLimit(t *testing.T) {
	limits := connlimit.Limits{Total: 4096, PerHost: 1024}
	for files, want := range map[uint64]connlimit.Limits{
		0: limits, 65536: limits, 1 << 40: limits,
		1024: {Total: 288, PerHost: 144}, 256: {Total: 16, PerHost: 8}, 10: {Total: 16, PerHost: 8},
	} {
		if got := boundsWithin(files, 6, limits); got != want {
			t.Errorf("%d files: %+v", files, got)
		}
	}
	web := boundsWithin(1024, 6, limits)
	nodes := boundsWithin(1024, 2, limits)
	side := boundsWithin(1024, 1, limits)
	if all := 2*web.Total + nodes.Total + 2*side.Total; all > 1024-ownFiles {
		t.Errorf("they may need %d files", all)
	}
}

// publicDevelopment returns the files of a new repository whose environment development is open to anonymous readers.
func publicDevelopment() ([]scaffold.File, error) {
	files, err := scaffold.Files()
	for i, file := range files {
		if file.Path == "environments/development/appsettings.json" {
			files[i].Content = []byte(`{"Ogc": {"Access": "public"}}`)
		}
	}
	return files, err
}
