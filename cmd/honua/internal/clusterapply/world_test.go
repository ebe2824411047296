package clusterapply

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/view"
)

var errInjected = errors.New("injected fault")

// world is a real cluster directory with fake hosts and a fake cluster. It fails its test when a step endangers a node.
type world struct {
	t        *testing.T
	dir      *clusterdir.Dir
	contexts connection.Store
	request  Request
	hosts    map[string]*fakeHost
	// wanted has the directory's shared settings, and inForce the cluster's.
	wanted, inForce view.Settings

	// mayStop is the node whose restart the cluster has just allowed.
	mayStop string
	// calls counts the calls of a run. The one with the number failAt fails, before or after its effect.
	calls, failAt int
	failsAfter    bool
	// refuses names a node whose check fails, and broken one that does not rejoin after a restart.
	refuses, broken string
	// changes counts the changes of hosts and of the cluster.
	changes int
}

type fakeHost struct {
	Host
	previous Host
	// uploaded is deleted after each run.
	uploaded *Binary
}

// newWorld returns three empty hosts, and their new directory.
func newWorld(t *testing.T) *world {
	t.Helper()
	home := t.TempDir()
	w := &world{t: t, hosts: map[string]*fakeHost{}, wanted: shared(200), inForce: shared(200)}
	w.request.Own = testBinary("own", "1.0.0")
	w.contexts = connection.NewStore(func(string) string { return filepath.Join(home, "contexts.json") })
	spec := clusterdir.Spec{Path: filepath.Join(home, "prod"), Name: "prod", Admin: "alice"}
	w.must(json.Unmarshal(settingsWith(""), &spec.Settings))
	for i := 1; i <= 3; i++ {
		node := must(nodearchive.ParseNode(fmt.Sprintf("n%d=192.0.2.%[1]d", i)))
		spec.Nodes = append(spec.Nodes, node)
		w.hosts[node.Name] = &fakeHost{Host: emptyHost()}
	}
	w.must(clusterdir.Create(spec, w.contexts, time.Now().Add(-time.Hour)))
	w.dir = must(clusterdir.Open(spec.Path))
	t.Cleanup(w.dir.Close)
	return w
}

// newRunningWorld returns a cluster that matches its directory.
func newRunningWorld(t *testing.T) *world {
	t.Helper()
	w := newWorld(t)
	w.must(w.apply())
	w.changes = 0
	return w
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) write(name string, content []byte) {
	path := filepath.Join(w.dir.Path(), name)
	w.must(os.MkdirAll(filepath.Dir(path), 0o700))
	w.must(os.WriteFile(path, content, 0o600))
}

func (w *world) members() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(w.hosts)) {
		if w.hosts[name].HasState {
			names = append(names, name)
		}
	}
	return names
}

func (w *world) facts() *Facts {
	now := time.Now()
	facts := &Facts{Now: now, Request: w.request, Caller: adminCaller(w.dir.AdminCertificate()), Directory: Directory{
		Path: "prod", Unused: w.dir.Unused(now), Founding: w.dir.Founding(), GossipKey: "key", Shared: w.wanted,
	}}
	facts.Directory.NextCA, facts.Directory.SwitchedCA = w.dir.NextCA()
	for _, node := range w.dir.Nodes {
		facts.Nodes = append(facts.Nodes, Node{
			Archive: must(w.dir.Archive(node)), Revisions: w.dir.Revisions(node.Name), Joined: w.dir.Joined(node.Name),
			Host: w.hosts[node.Name].Host, Baseline: new(shared(200)),
		})
	}
	if len(w.members()) == 0 {
		return facts
	}
	facts.Cluster = &Cluster{Shared: w.inForce, Format: 13, GossipKeys: []string{"key"}, PrimaryKeys: []string{"key"}}
	facts.Cluster.Quorum.HasLeader = true
	for _, name := range w.members() {
		server := view.Server{ID: name, GRPCAddress: w.dir.Node(name).Endpoint(7700), Voter: true, Format: 13, Started: &view.Time{}}
		facts.Cluster.Servers = append(facts.Cluster.Servers, server)
		member := stopcheck.Member{ID: name, Voter: true, Replication: stopcheck.Current}
		facts.Cluster.Quorum.Members = append(facts.Cluster.Quorum.Members, member)
	}
	return facts
}

// apply does what the command does.
func (w *world) apply() error {
	w.calls = 0
	for _, host := range w.hosts {
		host.uploaded = nil
	}
	facts := w.facts()
	plan := NewPlan(facts)
	if len(plan.Conflicts)+len(plan.Blocked) > 0 {
		return fmt.Errorf("the plan has %s", summary(plan))
	}
	w.must(Record(w.dir, facts))
	if err := (Runner{Dir: w.dir, Machines: w, Control: w, Progress: io.Discard}).Run(w.t.Context(), &plan); err != nil {
		return err
	}
	w.must(w.dir.Sync(w.contexts))
	return Record(w.dir, w.facts())
}

// call runs the effect of a call, and injects the fault.
func (w *world) call(effect func() error) error {
	w.calls++
	fails := w.calls == w.failAt
	if fails && !w.failsAfter {
		return errInjected
	}
	err := effect()
	w.checkNodesTrustEachOther()
	if fails {
		return errInjected
	}
	return err
}

func (w *world) checkNodesTrustEachOther() {
	for _, node := range w.members() {
		for _, peer := range w.members() {
			if !tlsfiles.IssuedBy(must(leaf(w.hosts[peer].Certificate)), tlsfiles.Certificates(w.hosts[node].CA)...) {
				w.t.Fatalf("%s does not trust %s", node, peer)
			}
		}
	}
}

func (w *world) Prepare(_ context.Context, step Step) error {
	return w.call(func() error {
		w.hosts[step.Node].uploaded = step.binary
		return nil
	})
}

func (w *world) Perform(_ context.Context, node string, request installer.Request) (response installer.Response, err error) {
	host := w.hosts[node]
	err = w.call(func() error {
		switch request.Operation {
		case installer.Check:
			response.Warnings = []string{"use a larger disk"}
			if node == w.refuses {
				return errors.New("a file is missing")
			}
		case installer.Apply:
			w.change(node, request)
		case installer.Revert:
			host.Host = host.previous
			response.Log = "the log of " + node
		case installer.Log:
			response.Log = "the log of " + node
		}
		return nil
	})
	return response, err
}

// change does to a fake host what the installer does to a real one.
func (w *world) change(node string, request installer.Request) {
	host := w.hosts[node]
	if request.Restart && host.HasState && w.mayStop != node {
		w.t.Fatalf("%s is restarted without the quorum check", node)
	}
	if request.Binary && host.uploaded == nil {
		w.t.Fatalf("%s gets a binary that was not uploaded", node)
	}
	w.changes++
	host.previous = host.Host
	host.Digests = maps.Clone(host.Digests)
	if request.Binary {
		host.BinaryDigest = host.uploaded.Digest
		host.Release = host.uploaded.Release
	}
	if request.Trust != nil {
		host.CA = request.Trust
		return
	}
	archive := must(nodearchive.Decode(bytes.NewReader(request.Archive)))
	settings := must(archive.Settings(nodearchive.Layout{}))
	if host.installed() {
		parsed := must(config.Parse("installed", host.Settings, nil))
		var changed config.Keys
		var err error
		settings, changed, err = archive.UpdateSettings(nodearchive.Layout{}, must(nodearchive.NewInstalled(parsed, host.Settings, host.Received)))
		w.must(err)
		newSecret := !bytes.Equal(archive.Files[nodearchive.Environment], host.Environment)
		needsRestart := newSecret || request.Binary || len(changed.Where(config.Key.NeedsRestart)) > 0
		if needsRestart && !request.Restart {
			w.t.Fatalf("%s gets files that would first be tried at its next reboot", node)
		}
	} else {
		host.CA = archive.Files[nodearchive.CA]
	}
	host.receive(archive, settings)
	host.Service = Running
	host.HasState = host.HasState || request.NewCluster || len(w.members()) > 0
	if request.NewCluster && len(w.members()) > 1 {
		w.t.Fatalf("%s founds a second cluster", node)
	}
}

func (w *world) ApplySettings(context.Context) error {
	return w.call(func() error {
		w.changes++
		w.inForce = w.wanted
		return nil
	})
}

func (w *world) Restart(_ context.Context, node string, restart func() error) error {
	return w.call(func() error {
		w.mayStop = node
		defer func() { w.mayStop = "" }()
		if err := restart(); err != nil || node != w.broken {
			return err
		}
		return errors.New("it does not respond")
	})
}

func (w *world) AwaitMembers(_ context.Context, nodes []string) error {
	return w.call(func() error {
		for _, node := range nodes {
			if !w.hosts[node].HasState || node == w.broken {
				return errors.New(node + " has not joined")
			}
		}
		return nil
	})
}

func (w *world) AwaitNextCA(_ context.Context, presented bool) error {
	return w.call(func() error {
		next, _ := w.dir.NextCA()
		for name, host := range w.hosts {
			presents := tlsfiles.IssuedBy(must(leaf(host.Certificate)), must(leaf(next)))
			if !bytes.Contains(host.CA, next) || (presented && !presents) {
				return errors.New(name + " is not ready for the next phase")
			}
		}
		return nil
	})
}
