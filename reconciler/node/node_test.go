package node

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func journalPhases(t *testing.T, content []byte) []string {
	t.Helper()
	var phases []string
	for line := range bytes.Lines(content) {
		e, err := ParseEntry(line)
		if err != nil {
			t.Fatal(err)
		}
		text := fmt.Sprintf("%s %d", e.Phase, e.ActivationIndex)
		if e.Recovered {
			text += " recovered"
		}
		phases = append(phases, text)
	}
	return phases
}

func wantPhases(t *testing.T, l *lab, want ...string) {
	t.Helper()
	if got := l.phases(); !slices.Equal(got, want) {
		t.Errorf("the journal says %q, not %q", got, want)
	}
}

// A version is staged and activated. After a restart it is served from disk
// before the node hears from the cluster, and that is no new activation (I2,
// I14).
func TestActivateAndResume(t *testing.T) {
	l := newLab(t)
	n := l.open()
	stop := l.run(n)
	l.begin("points.geojson", "cities")
	response, err := n.Stage(t.Context(), l.question())
	if err != nil || !response.GetAccepted() || response.GetServices() != 1 {
		t.Fatal(response, err)
	}
	if again, err := n.Stage(t.Context(), l.question()); err != nil || again != response {
		t.Errorf("asked again, the answer is %v, %v", again, err)
	}
	l.activate()
	l.awaitServing(n, 1)
	verified, err := n.Verify(t.Context(), &pb.VerifyRequest{
		Environment: labEnvironment, ActivationIndex: 1, Digest: l.environment().Active.Digest, Index: l.index,
	})
	if err != nil || !verified.GetServed() || verified.GetFailed() {
		t.Error(verified, err)
	}
	l.finish()
	stop()
	wantPhases(t, l, "Intent 1", "Active 1")

	l.caughtUp.Store(false)
	n = l.open()
	if digest, ok := l.registry.Digest(labEnvironment); !ok || digest != l.environment().Active.Digest {
		t.Errorf("serves %s, %v before raft is up", digest, ok)
	}
	stop = l.run(n)
	l.caughtUp.Store(true)
	l.begin("points.geojson", "cities", "towns")
	l.activate()
	l.awaitServing(n, 2)
	stop()
	wantPhases(t, l, "Intent 1", "Active 1", "Resumed 1", "Intent 2", "Active 2")
}

// A version that an earlier release activated keeps the meaning that it had then: the columns that were published stay
// published. The log names the settings that take effect only at the next change (I6).
func TestI6ActiveVersionIsReadAsItWasActivated(t *testing.T) {
	encoded, digest, err := planning.EncodeVersion(planning.StoredVersion{Files: []parser.File{
		{Path: parser.DataSourcesPath("prod"), Content: []byte(`{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"a.geojson"}]}`)},
		{Path: parser.MetadataPath("prod"), Content: []byte(`{"services":[{"id":"s","title":"s","layers":[{"id":"l","title":"l","datasource":"files",
"geometryType":"Point","srid":4326,"fields":[{"name":"name","type":"string"}],"sqlView":{}}]}]}`)},
	}})
	if err != nil {
		t.Fatal(err)
	}
	versions, err := openVersionStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if err := versions.put(digest, versioncodec.Compress(encoded), int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	var log bytes.Buffer
	n := &Node{versions: versions, config: Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}}
	model, opened, err := n.modelFromDisk("prod", digest)
	if err != nil {
		t.Fatal(err)
	}
	n.warnOfDialectDifferences("prod", digest, opened)
	if layer, _ := model.Layer("l"); layer.Properties != nil {
		t.Errorf("it shows %v only", layer.Properties)
	}
	if text := log.String(); !strings.Contains(text, "fields") || !strings.Contains(text, "sqlView") {
		t.Errorf("the log says:\n%s", text)
	}
}

// An earlier dialect that already obeys a key, such as access, is no reason for a warning.
func TestKeysThatTheStoredDialectObeysGetNoWarning(t *testing.T) {
	stored := planning.StoredVersion{Dialect: model.NewestDialect - 1, Files: []parser.File{
		{Path: parser.DataSourcesPath("prod"), Content: []byte(`{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"a.geojson"}]}`)},
		{Path: parser.MetadataPath("prod"), Content: []byte(`{"services":[{"id":"s","title":"s","layers":[{"id":"l","title":"l","datasource":"files",
"geometryType":"Point","srid":4326,"access":"private"}]}]}`)},
	}}
	var log bytes.Buffer
	n := &Node{config: Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}}
	n.warnOfDialectDifferences("prod", "digest", stored)
	if log.Len() > 0 {
		t.Errorf("the log says:\n%s", &log)
	}
}

// If the process ends between Intent and Active, the next one records the
// activation as recovered, and activates nothing twice (I2).
func TestIntentWithoutActiveIsRecovered(t *testing.T) {
	l := newLab(t)
	n := l.open()
	l.begin("points.geojson", "cities")
	if response, err := n.Stage(t.Context(), l.question()); err != nil || !response.GetAccepted() {
		t.Fatal(response, err)
	}
	l.activate()
	active := l.environment().Active
	intent := Entry{
		Time: n.timestamp(), Incarnation: "i1", Epoch: active.Epoch, Environment: labEnvironment,
		ActivationIndex: active.Index, Term: 1, Deployment: active.DeploymentID, Commit: active.Commit, Digest: active.Digest, Phase: Intent,
	}
	if err := n.journal.Append(intent); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	n = l.open()
	stop := l.run(n)
	l.awaitServing(n, 1)
	stop()
	wantPhases(t, l, "Intent 1", "Resumed 1 recovered")
}

// A starting node does not activate what raft replays, only what the newest state says (I1).
func TestOnlyTheNewestStateIsActivated(t *testing.T) {
	l := newLab(t)
	for i := range 3 {
		l.begin("points.geojson", fmt.Sprintf("layer%d", i))
		l.activate()
		l.finish()
	}
	n := l.open()
	stop := l.run(n)
	l.awaitServing(n, 3)
	stop()
	wantPhases(t, l, "Intent 3", "Active 3")
}

// A version whose file was damaged on disk is taken from the state again.
func TestDamagedVersionIsRepaired(t *testing.T) {
	l := newLab(t)
	n := l.open()
	stop := l.run(n)
	l.begin("points.geojson", "cities")
	l.activate()
	l.awaitServing(n, 1)
	stop()
	damage(t, n.versions.path(l.environment().Active.Digest), 2)
	n = l.open()
	if _, ok := l.registry.Digest(labEnvironment); ok {
		t.Error("a damaged content is served")
	}
	stop = l.run(n)
	l.awaitServing(n, 1)
	stop()
	wantPhases(t, l, "Intent 1", "Active 1", "Resumed 1")
}

func TestStageRejectsWhatCannotBeServed(t *testing.T) {
	l := newLab(t)
	n := l.open()
	stop := l.run(n)
	defer stop()
	l.begin("nowhere.geojson", "cities")
	response, err := n.Stage(t.Context(), l.question())
	if err != nil || response.GetAccepted() || len(response.GetProblems()) != 1 {
		t.Fatal(response, err)
	}
	for _, part := range []string{"datasources.json:1:", "nowhere.geojson", "cities"} {
		if !strings.Contains(response.GetProblems()[0], part) {
			t.Errorf("%q does not name %s", response.GetProblems()[0], part)
		}
	}
	if _, ok := l.registry.Digest(labEnvironment); ok {
		t.Error("a rejected content is served")
	}
}

// State files are views: they follow the state, and an edit does not stay.
func TestStateFile(t *testing.T) {
	l := newLab(t)
	n := l.open()
	stop := l.run(n)
	defer stop()
	l.deploy(n)
	path := filepath.Join(l.dir, "state", labEnvironment+".json")
	read := func() stateFile {
		var file stateFile
		content, err := os.ReadFile(path)
		if err == nil {
			err = json.Unmarshal(content, &file)
		}
		if err != nil {
			return stateFile{}
		}
		return file
	}
	eventually(t, func() bool {
		f := read()
		return f.CurrentDeployment != nil && f.CurrentDeployment.State == "Completed"
	})
	file := read()
	if file.Health != "Healthy" || file.DeployedCommit != "b" || len(file.History) != 1 || len(file.CurrentDeployment.StateHistory) < 4 {
		t.Errorf("%+v", file)
	}
	if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
		t.Error(info.Mode(), err)
	}
	if err := os.WriteFile(path, []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	l.begin("points.geojson", "cities", "towns")
	eventually(t, func() bool { return read().Environment == labEnvironment })
}

// The node reports a file that it cannot write until it can, and continues to work.
func TestUnwrittenFileIsReported(t *testing.T) {
	l := newLab(t)
	n := l.open()
	stop := l.run(n)
	defer stop()
	l.deploy(n)
	folder := filepath.Join(l.dir, "state")
	path := filepath.Join(folder, labEnvironment+".json")
	eventually(t, func() bool { _, err := os.Stat(path); return err == nil })
	if err := errors.Join(os.Rename(folder, folder+".away"), os.WriteFile(folder, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	l.begin("points.geojson", "cities", "towns")
	eventually(t, func() bool { return n.Unwritten() == "write "+path+": not a directory" })
	response, err := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{})
	if err != nil || len(response.GetWarnings()) != 1 || !strings.Contains(response.GetWarnings()[0], path) || !response.GetServes()[0].GetHealthy() {
		t.Errorf("%v, %v", response, err)
	}
	if err := errors.Join(os.Remove(folder), os.Rename(folder+".away", folder)); err != nil {
		t.Fatal(err)
	}
	l.activate()
	eventually(t, func() bool { return n.Unwritten() == "" })
}

// eventually waits for something that happens on another goroutine and has no
// channel of its own.
func eventually(t *testing.T, holds func() bool) {
	t.Helper()
	ctx := t.Context()
	for range int(within / caughtUpInterval) {
		if holds() {
			return
		}
		clock.Sleep(ctx, caughtUpInterval)
	}
	t.Fatalf("it does not hold after %v", within)
}

func TestConfigNeedsItsParts(t *testing.T) {
	good := newLab(t).open().config
	if err := good.Validate(); err != nil {
		t.Fatal(err)
	}
	for name, spoil := range map[string]func(*Config){
		"NodeID": func(c *Config) { c.NodeID = "" }, "Incarnation": func(c *Config) { c.Incarnation = "" }, "DataDirectory": func(c *Config) { c.DataDirectory = "" },
		"StateDirectory": func(c *Config) { c.StateDirectory = "" }, "ApprovalDirectory": func(c *Config) { c.ApprovalDirectory = "" },
		"Store": func(c *Config) { c.Store = nil }, "Registry": func(c *Config) { c.Registry = nil }, "CaughtUp": func(c *Config) { c.CaughtUp = nil },
		"Settings": func(c *Config) { c.Settings = nil }, "Now": func(c *Config) { c.Now = nil }, "Logger": func(c *Config) { c.Logger = nil },
	} {
		bad := good
		spoil(&bad)
		if err := bad.Validate(); !errors.Is(err, errConfig) || !strings.HasSuffix(err.Error(), name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

func TestReachedComparesActivations(t *testing.T) {
	n := &Node{serves: map[string]serving{}, advanced: make(chan struct{})}
	n.note("production", serving{Epoch: 2, ActivationIndex: 4})
	for request, want := range map[*pb.VerifyRequest]bool{
		{Environment: "production", ActivationIndex: 4}: true, {Environment: "production", ActivationIndex: 5}: false, {Environment: "other"}: false,
	} {
		if n.Reached(request) != want {
			t.Errorf("%v: %t", request, !want)
		}
	}
	if n.recordDrift(Serving{Environment: "production", Epoch: 1, ActivationIndex: 4}, []Drift{{Kind: DriftSource, Object: "roads"}}) {
		t.Error("the drift from before a restore was put down to what is served now")
	}
}

// A node may still serve an environment that the state does not have any more, such as after a restore. The leader is not
// told of it, because it could not record that.
func TestStatusOfUnknownEnvironments(t *testing.T) {
	_, n := deployed(t)
	n.note("forgotten", serving{ActivationIndex: 4})
	response, err := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{})
	if err != nil || len(response.GetServes()) != 1 || response.GetServes()[0].GetEnvironment() != labEnvironment {
		t.Errorf("%v, %v", response.GetServes(), err)
	}
}

// A node that is stopped before it has caught up ends.
func TestEndBeforeItHasCaughtUp(t *testing.T) {
	l := newLab(t)
	l.caughtUp.Store(false)
	l.run(l.open())()
}
