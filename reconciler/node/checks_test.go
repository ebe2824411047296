package node

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/internal/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// In each case of these tests, one check alone decides.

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
		if err := bad.Validate(); !errors.Is(err, ErrConfig) || !strings.HasSuffix(err.Error(), name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

// fullDisk is a disk that takes no new files from some moment on.
type fullDisk struct {
	durable.Disk
	full bool
}

func (d *fullDisk) CreateTemp(directory, pattern string) (string, durable.File, error) {
	if d.full {
		return "", nil, syscall.ENOSPC
	}
	return d.Disk.CreateTemp(directory, pattern)
}

// A node that cannot store what it has to activate must stop, and not go on with the next environment.
func TestActivationOnAFullDisk(t *testing.T) {
	l, disk := newLab(t), &fullDisk{}
	l.disk = disk
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "cities")
	l.activate()
	disk.full = true
	if _, err := n.CatchUp(t.Context(), l.store.State()); !errors.Is(err, ErrDisk) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("it goes on: %v", err)
	}
}

// brokenJournal is a disk on which the journal can be read, and takes no new lines.
type brokenJournal struct{ durable.Disk }

func (d brokenJournal) OpenFile(name string, flag int, mode os.FileMode) (durable.File, error) {
	file, err := d.Disk.OpenFile(name, flag, mode)
	if filepath.Base(name) == "journal.jsonl" {
		return unsynced{file}, err
	}
	return file, err
}

type unsynced struct{ durable.File }

func (unsynced) Sync() error { return syscall.EIO }

// A node that cannot begin because of its journal holds nothing, so that it can try again as often as it takes.
func TestStartWithABrokenJournal(t *testing.T) {
	l := newLab(t)
	n := l.open()
	l.begin("points.geojson", "cities")
	l.activate()
	if _, err := n.CatchUp(t.Context(), l.store.State()); err != nil {
		t.Fatal(err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	l.disk = brokenJournal{}
	if _, err := l.tryOpen(); !errors.Is(err, syscall.EIO) {
		t.Fatalf("it begins: %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if err := l.registry.Close(ctx); err != nil {
		t.Errorf("something is still held: %v", err)
	}
}

// Only the end of a deployment is logged as one, not a rollback to it.
func TestEndsOfDeployments(t *testing.T) {
	step := func(from, to fsm.DeploymentState, at int64) *fsm.Deployment {
		return &fsm.Deployment{Started: 40, History: []fsm.Transition{{From: from, To: to, At: at}}}
	}
	for name, test := range map[string]struct {
		d    *fsm.Deployment
		want bool
	}{
		"it completed":         {step(fsm.Applying, fsm.Completed, 100), true},
		"at another time":      {step(fsm.Applying, fsm.Completed, 99), false},
		"a rollback to it":     {step(fsm.RolledBack, fsm.Completed, 100), false},
		"it failed":            {step(fsm.Applying, fsm.Failed, 100), false},
		"its record is gone":   {nil, false},
		"it never did a thing": {&fsm.Deployment{}, false},
	} {
		if took, ok := reconciled(test.d, 100); ok != test.want || ok && took != 60 {
			t.Errorf("%s: %t after %d ms", name, ok, took)
		}
	}
}

// The reason for a refusal is the first error, whatever warnings come before it.
func TestReasonsOfRefusals(t *testing.T) {
	warning, wrong := catalog.Problem{Severity: catalog.Warning, Message: "odd"}, catalog.Problem{Severity: catalog.Error, Message: "wrong"}
	if err := problemError([]catalog.Problem{warning, wrong}); err == nil || !strings.Contains(err.Error(), "wrong") {
		t.Error(err)
	}
	if err := problemError([]catalog.Problem{warning}); !errors.Is(err, errNoBundle) {
		t.Error(err)
	}
	encoded, _, _ := encodedContent(t, `{"services": [`)
	if model, _, err := parse("x", encoded); err == nil || model != nil {
		t.Errorf("a broken file became %+v", model)
	}
	n := newLab(t).open()
	defer func() { _ = n.Close() }()
	lost := &catalog.Model{Services: []catalog.Service{{ID: "s", Layers: []catalog.Layer{{ID: "l", DataSource: "gone"}}}}}
	if built, err := n.build(t.Context(), labEnvironment, "d", "d1", lost); err == nil || built != nil {
		t.Errorf("a layer without a data source became %+v", built)
	}
}

// stuckDisk is a disk from which nothing can be removed.
type stuckDisk struct{ durable.Disk }

func (stuckDisk) Remove(string) error { return syscall.EROFS }

// A store that cannot remove what an earlier process left behind is not used.
func TestStoreThatCannotBeTidied(t *testing.T) {
	dir := t.TempDir()
	if _, err := openBundleStore(durable.Files{FS: stuckDisk{}}, dir); err != nil {
		t.Errorf("nothing is left behind: %v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "unfinished"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openBundleStore(durable.Files{FS: stuckDisk{}}, dir); !errors.Is(err, ErrBundle) {
		t.Errorf("%v", err)
	}
}

func TestFilesThatAreNoBundles(t *testing.T) {
	store, err := openBundleStore(durable.Files{FS: durable.Disk{}}, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	encoded, compressed, one := encodedContent(t, "{}")
	_, _, other := encodedContent(t, "[]")
	if err := store.put(one, compressed, int64(len(encoded))); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(store.path(one))
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"another content": whole, "a beginning": whole[:len(bundleMagic)+3], "nothing": nil} {
		if err := os.WriteFile(store.path(other), content, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := store.get(other); !errors.Is(err, ErrBundle) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Only files of the data directory are compared between nodes: not databases, files of the repository, or names with secrets.
func TestFilesThatLayersRead(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	n.config.LayerDirectory = t.TempDir()
	model := &catalog.Model{DataSources: []catalog.DataSource{
		{ID: "file", Type: catalog.TypeGeoJSON, ConnectionString: "a"}, {ID: "database", Type: catalog.TypePostgreSQL, ConnectionString: "b"},
		{ID: "committed", Type: catalog.TypeGeoJSON, ConnectionString: "c", Data: catalog.DataFile{Path: "data/c"}},
		{ID: "secret", Type: catalog.TypeGeoJSON, ConnectionString: "${d}"},
	}}
	for _, source := range model.DataSources {
		if err := os.WriteFile(filepath.Join(n.config.LayerDirectory, source.ConnectionString), []byte(source.ID), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	built, problems := l.registry.Build(t.Context(), registry.BuildInput{Environment: labEnvironment, Model: model})
	if built == nil {
		t.Fatal(problems)
	}
	l.registry.Swap(labEnvironment, built)
	if files := slices.Sorted(maps.Keys(n.layerFiles(t.Context(), labEnvironment))); !slices.Equal(files, []string{"a"}) {
		t.Errorf("%q", files)
	}
}

func TestPreviewsThatThereAreNot(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	if _, _, err := n.Preview(t.Context(), "my-env-1"); !errors.Is(err, ErrNoPreview) || !strings.Contains(err.Error(), "no deployment") {
		t.Errorf("an unknown deployment: %v", err)
	}
}

// A leader may ask about an operation that ended meanwhile. That is neither a yes nor a no.
func TestQuestionsAboutOtherOperations(t *testing.T) {
	l := newLabOf(t, "my-env", "idle")
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "cities")
	for name, spoil := range map[string]func(*pb.StageRequest){
		"an unknown environment":     func(r *pb.StageRequest) { r.Environment = "other" },
		"one without any":            func(r *pb.StageRequest) { r.Environment = "idle" },
		"an operation that is over":  func(r *pb.StageRequest) { r.Operation-- },
		"another content than asked": func(r *pb.StageRequest) { r.Digest = "other" },
	} {
		question := l.question()
		spoil(question)
		if answer, err := n.Stage(t.Context(), question); status.Code(err) != codes.FailedPrecondition {
			t.Errorf("%s: %v, %v", name, answer, err)
		}
	}
}

func TestWhatANodeHasReached(t *testing.T) {
	n := &Node{serves: map[string]serving{}, advanced: make(chan struct{})}
	n.note("production", serving{Entry: Entry{Epoch: 2, ActivationIndex: 4}})
	for request, want := range map[*pb.VerifyRequest]bool{
		{Environment: "production", ActivationIndex: 4}: true, {Environment: "production", ActivationIndex: 5}: false, {Environment: "other"}: false,
	} {
		if n.Reached(request) != want {
			t.Errorf("%v: %t", request, !want)
		}
	}
	if n.noteDrift(Serving{Environment: "production", Epoch: 1, ActivationIndex: 4}, "layer roads: gone") {
		t.Error("the drift from before a restore was put down to what is served now")
	}
}

// A node may still serve an environment that the state does not have any more, such as after a restore. The leader is not
// told of it, because it could not record that.
func TestStatusOfUnknownEnvironments(t *testing.T) {
	_, n := deployed(t)
	n.note("forgotten", serving{Entry: Entry{ActivationIndex: 4}})
	answer, err := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{})
	if err != nil || len(answer.GetServes()) != 1 || answer.GetServes()[0].GetEnvironment() != labEnvironment {
		t.Errorf("%v, %v", answer.GetServes(), err)
	}
}

// An inspection of one environment says nothing of the files of the others.
func TestEditedFilesOfOtherEnvironments(t *testing.T) {
	l := newLabOf(t, "one", "two")
	n := l.open()
	defer func() { _ = n.Close() }()
	n.ShowViews(t.Context(), l.store.State())
	if err := os.WriteFile(filepath.Join(l.dir, "state", "two.json"), []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if found := n.views.inspect(t.Context(), "one"); len(found) != 0 {
		t.Errorf("of one: %+v", found)
	}
	if found := n.views.inspect(t.Context(), "two"); len(found) != 1 {
		t.Errorf("of two: %+v", found)
	}
}

func TestJournalLinesWithoutADigest(t *testing.T) {
	for _, spoil := range []func(*Entry){func(e *Entry) { e.Digest = "" }, func(e *Entry) { e.Environment = "" }, func(e *Entry) { e.ActivationIndex = 0 }} {
		e := entry("production", 1, Active)
		if spoil(&e); e.Phase != Active {
			t.Fatal(e)
		}
		line, err := e.line()
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ParseEntry(line); err == nil {
			t.Errorf("%s became %+v", line, got)
		}
	}
}

// A drift that stays is not logged again.
func TestDriftIsToldOnce(t *testing.T) {
	var log strings.Builder
	n := &Node{serves: map[string]serving{}, advanced: make(chan struct{}), meter: newDriftMeter(), config: Config{Logger: slog.New(slog.NewTextHandler(&log, nil)), Now: time.Now}}
	n.note("production", serving{Entry: Entry{ActivationIndex: 4}})
	served := Serving{Environment: "production", ActivationIndex: 4}
	broken := inspection{complete: true, drift: []Drift{{Kind: DriftSource, Object: "roads", Message: "gone"}}}
	for _, step := range []struct {
		found inspection
		new   bool
	}{{broken, true}, {broken, false}, {inspection{}, false}, {inspection{complete: true}, true}, {inspection{complete: true}, false}} {
		before := log.Len()
		if n.report(t.Context(), served, step.found); (log.Len() > before) != step.new {
			t.Errorf("%+v is new: %t", step.found, !step.new)
		}
	}
	if text := log.String(); !strings.Contains(text, msgDriftFound) || !strings.Contains(text, msgDriftOver) {
		t.Error("it is not told, or not that it is over")
	}
}

// A node stores the complete data files of a bundle, whatever it lacks. It stops if it cannot.
func TestDataFilesOfAContent(t *testing.T) {
	l, disk := newLab(t), &fullDisk{}
	l.disk = disk
	n := l.open()
	defer func() { _ = n.Close() }()
	l.lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1", Available: true, Format: fsm.ThirdFormat}}})
	l.lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.ThirdFormat}}})
	part := func(content []byte) catalog.DataFile {
		sum := sha256.Sum256(content)
		d := catalog.DataFile{Path: "data/" + hex.EncodeToString(sum[:1]), SHA256: hex.EncodeToString(sum[:]), Size: int64(len(content))}
		l.lead(&pb.Payload{Command: &pb.Payload_StoreData{StoreData: &pb.StoreData{
			Sha256: d.SHA256, Size: d.Size, Path: d.Path, Data: bundle.Compress(content[:min(len(content), fsm.DataPart)]),
		}}})
		return d
	}
	whole := part([]byte("whole"))
	half := part(make([]byte, fsm.DataPart+1))
	model := &catalog.Model{DataSources: []catalog.DataSource{{Data: catalog.DataFile{Path: "data/b", SHA256: "unknown"}}, {Data: half}, {Data: whole}}}
	disk.full = true
	if err := n.storeData(l.store.State(), model); !errors.Is(err, ErrDisk) || len(n.failed) != 1 {
		t.Errorf("on a full disk: %v", err)
	}
	disk.full = false
	if err := n.storeData(l.store.State(), model); err != nil {
		t.Fatal(err)
	}
	if files, err := os.ReadDir(n.data.directory); err != nil || len(files) != 1 || files[0].Name() != whole.SHA256 {
		t.Errorf("it stores %v, %v", files, err)
	}
	if n.repairData("other") {
		t.Error("files of an environment that is not served were repaired")
	}
}

// The file of a cluster's own node names at least one deployment that the cluster knows, not necessarily the newest.
func TestFilesOfThisCluster(t *testing.T) {
	l, _ := deployed(t)
	known := l.environment().CurrentID
	for text, want := range map[string]bool{
		`{"history":[{"id":"forgotten"},{"id":"` + known + `"}]}`: false, `{"history":[{"id":"forgotten"}]}`: true, `{}`: false, `garbage`: true,
	} {
		if foreign(l.store.State(), []byte(text)) != want {
			t.Errorf("%s is of another program: %t", text, !want)
		}
	}
	if underWay(l.store.State(), &fsm.Environment{Name: "new"}) {
		t.Error("an environment without deployments is about to change")
	}
}

// A node that is stopped before it has caught up ends.
func TestEndBeforeItHasCaughtUp(t *testing.T) {
	l := newLab(t)
	l.caughtUp.Store(false)
	l.run(l.open())()
}
