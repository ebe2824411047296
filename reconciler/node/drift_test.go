package node

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// deployed returns a node that serves the layers cities and roads of points.geojson.
func deployed(t *testing.T) (*lab, *Node) {
	t.Helper()
	l := newLab(t)
	n := l.open()
	t.Cleanup(l.run(n))
	l.begin("points.geojson", "cities", "roads")
	if response, err := n.Stage(t.Context(), l.question()); err != nil || !response.GetAccepted() {
		t.Fatalf("%v, %v", response, err)
	}
	l.activate()
	l.awaitServing(n, 1)
	l.finish()
	return l, n
}

// look inspects now and returns the findings as text.
func look(t *testing.T, n *Node) []string {
	t.Helper()
	response, err := n.InspectDrift(t.Context(), &pb.InspectDriftRequest{Environment: labEnvironment})
	if err != nil {
		t.Fatal(err)
	}
	served := n.Serves()[0]
	if response.GetNodeId() != "n1" || response.GetActivationIndex() != 1 || response.GetDigest() != served.Digest {
		t.Errorf("%v, served is %+v", response, served)
	}
	var found []string
	for _, f := range response.GetFindings() {
		text := f.GetKind() + " " + f.GetObject() + ": " + f.GetMessage()
		if f.GetCorrected() {
			text += " (corrected)"
		}
		found = append(found, text)
	}
	return found
}

func count(t *testing.T, n *Node, kind string) DriftCount {
	t.Helper()
	for _, c := range n.DriftCounts() {
		if c.Environment == labEnvironment && c.Kind == kind {
			return c
		}
	}
	return DriftCount{}
}

func TestNothingDrifted(t *testing.T) {
	_, n := deployed(t)
	if found := look(t, n); len(found) != 0 {
		t.Errorf("%q", found)
	}
}

// A source that broke is reported layer by layer until it works again.
func TestSourceDrift(t *testing.T) {
	l, n := deployed(t)
	file := filepath.Join(l.dir, "data", "points.geojson")
	good, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	// The column has changed its type.
	if err := os.WriteFile(file, []byte(strings.ReplaceAll(string(good), `"name":"a"`, `"name":12345`)), 0o600); err != nil {
		t.Fatal(err)
	}
	found := look(t, n)
	if len(found) != 2 || !strings.HasPrefix(found[0], `source cities: layer "cities"`) || !strings.Contains(found[1], "expected string") {
		t.Errorf("%q", found)
	}
	if drift := n.Serves()[0].Drift; !strings.Contains(drift, "layer cities: ") || !strings.Contains(drift, "layer roads: ") {
		t.Errorf("status says %q", drift)
	}
	if status, _ := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{}); status.GetServes()[0].GetHealthy() {
		t.Error("the node calls itself healthy")
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	if found := look(t, n); len(found) != 2 || !strings.Contains(found[0], "does not exist") {
		t.Errorf("%q", found)
	}
	if c := count(t, n, DriftSource); c.Open != 2 || c.Found != 2 || c.Corrected != 0 {
		t.Errorf("%+v: what stays broken is found once", c)
	}
	if err := os.WriteFile(file, good, 0o600); err != nil {
		t.Fatal(err)
	}
	if found := look(t, n); len(found) != 0 || n.Serves()[0].Drift != "" || count(t, n, DriftSource).Open != 0 {
		t.Errorf("%q, %q after it was mended", found, n.Serves()[0].Drift)
	}
}

// A damaged feature is reported as drift, and the others are still served.
func TestDamagedFeatureIsNamed(t *testing.T) {
	l, n := deployed(t)
	path := filepath.Join(l.dir, "data", "points.geojson")
	if err := os.WriteFile(path, []byte(`{"type":"FeatureCollection","features":[{"type":"Feature","properties":{"name":"a"},"geometry":{"type":"Point","coordinates":[1,2]}},`+
		`{"type":"Feature","geometry":{"type":"Polygon","coordinates":[[[0,0],[1,1],[0,0]]]}}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	found := look(t, n)
	if len(found) != 2 || !strings.Contains(found[0], "features[1]: geometry") {
		t.Errorf("%q", found)
	}
	if served := n.Serves()[0]; !strings.Contains(served.Drift, "features[1]") {
		t.Errorf("%+v", served)
	}
	response, err := n.Probe(t.Context(), &pb.VerifyRequest{Environment: labEnvironment, Digest: n.Serves()[0].Digest})
	if err != nil || !response.GetServed() || response.GetFailed() {
		t.Errorf("%v, %v", response, err)
	}
}

// A catalog that differs from its version is built again (I6), which is no new activation (I2). That is so as well if
// the two were equal before.
func TestCatalogDriftIsCorrected(t *testing.T) {
	l, n := deployed(t)
	if found := look(t, n); len(found) != 0 {
		t.Errorf("%q at first", found)
	}
	current, release, _ := l.registry.Current(labEnvironment)
	current.Model().Services[0].Layers[0].Title = "something else"
	release()
	found := look(t, n)
	if !slices.Equal(found, []string{"catalog my-env: what is served is not what its content says (corrected)"}) {
		t.Errorf("%q", found)
	}
	mended, release, _ := l.registry.Current(labEnvironment)
	defer release()
	if title := mended.Model().Services[0].Layers[0].Title; title != "cities" || mended == current {
		t.Errorf("the title is %q", title)
	}
	if got := l.phases(); !slices.Equal(got, []string{"Intent 1", "Active 1", "Resumed 1"}) {
		t.Errorf("journal %q", got)
	}
	if c := count(t, n, DriftCatalog); c.Found != 1 || c.Corrected != 1 || c.Open != 0 {
		t.Errorf("%+v", c)
	}
	if found := look(t, n); len(found) != 0 {
		t.Errorf("%q afterwards", found)
	}
}

// A catalog that is missing in the registry, or is another one, is replaced too.
func TestAnotherCatalogIsReplaced(t *testing.T) {
	l, n := deployed(t)
	l.registry.Swap(labEnvironment, nil)
	if found := look(t, n); !slices.Equal(found, []string{"catalog my-env: nothing is served (corrected)"}) {
		t.Errorf("%q", found)
	}
	if digest, _ := l.registry.Digest(labEnvironment); digest != n.Serves()[0].Digest {
		t.Errorf("serves %q", digest)
	}
}

// A stored version that is damaged or gone is written again from the replicated state.
func TestVersionDriftIsCorrected(t *testing.T) {
	l, n := deployed(t)
	path := n.versions.path(n.Serves()[0].Digest)
	for what, harm := range map[string]func() error{
		"damaged": func() error { return os.WriteFile(path, []byte("HONUABND00000000garbage"), 0o600) },
		"gone":    func() error { return os.Remove(path) },
	} {
		if err := harm(); err != nil {
			t.Fatal(err)
		}
		found := look(t, n)
		if len(found) != 1 || !strings.HasPrefix(found[0], "content "+n.Serves()[0].Digest) || !strings.HasSuffix(found[0], "(corrected)") {
			t.Errorf("%s: %q", what, found)
		}
		if _, err := n.versions.get(n.Serves()[0].Digest); err != nil {
			t.Errorf("%s: %v", what, err)
		}
	}
	if got := l.phases(); len(got) != 2 {
		t.Errorf("journal %q", got)
	}
}

// An inspection of the files first writes those that are behind the state. A file that was not written yet is therefore
// no drift. The next inspection finds what is edited after this one.
func TestStateFilesAreWrittenBeforeTheyAreChecked(t *testing.T) {
	l := newLab(t)
	n := l.open() // without Run, nothing writes files in the background
	t.Cleanup(func() { _ = n.Close() })
	l.begin("points.geojson", "cities")
	ask := fileCheck{environment: labEnvironment, result: make(chan []Drift, 1)}
	n.views.handleCheck(t.Context(), ask)
	if found := wait.Receive(t, ask.result); len(found) != 0 {
		t.Errorf("%+v", found)
	}
	shown, err := os.ReadFile(filepath.Join(l.dir, "state", labEnvironment+".json"))
	if err != nil || !strings.Contains(string(shown), `"id": "`+l.environment().Operation.TargetID+`"`) {
		t.Errorf("the file shows %s, %v", shown, err)
	}
}

// A state file that was edited or deleted, with its directory too, is written again.
func TestFileDriftIsCorrected(t *testing.T) {
	l, n := deployed(t)
	if found := look(t, n); len(found) != 0 {
		t.Fatalf("%q", found) // the files are written now: the request went through their writer
	}
	path := filepath.Join(l.dir, "state", labEnvironment+".json")
	good, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for what, harm := range map[string]func() error{
		"edited":       func() error { return os.WriteFile(path, []byte(`{"health":"Fine"}`), 0o600) },
		"no directory": func() error { return os.RemoveAll(filepath.Dir(path)) },
	} {
		if err := harm(); err != nil {
			t.Fatal(err)
		}
		if found := look(t, n); !slices.Equal(found, []string{"file " + path + ": the file was not as it was written (corrected)"}) {
			t.Errorf("%s: %q", what, found)
		}
		if got, err := os.ReadFile(path); err != nil || string(got) != string(good) {
			t.Errorf("%s: %s, %v", what, got, err)
		}
	}
	if c := count(t, n, driftFile); c.Found != 2 || c.Corrected != 2 {
		t.Errorf("%+v", c)
	}
}

func TestDriftOfAnUnknownEnvironment(t *testing.T) {
	_, n := deployed(t)
	if _, err := n.InspectDrift(t.Context(), &pb.InspectDriftRequest{Environment: "other"}); err == nil {
		t.Error("an environment that is not served was inspected")
	}
}

// The drift of an earlier activation is not recorded for the present one.
func TestDriftOfAnEarlierActivationIsDropped(t *testing.T) {
	n := &Node{serves: map[string]serving{}, advanced: make(chan struct{})}
	n.note("production", serving{ActivationIndex: 4})
	if n.recordDrift(Serving{Environment: "production", ActivationIndex: 3}, []Drift{{Kind: DriftSource, Object: "roads"}}) {
		t.Error("the drift of activation 3 was put down to activation 4")
	}
}

func TestDriftMessageIsBounded(t *testing.T) {
	many := slices.Repeat([]Drift{{Kind: DriftSource, Object: "a", Message: "gone"}}, 10)
	want := strings.Repeat("layer a: gone; ", 8) + "and 2 more"
	if got := driftMessage(many); got != want {
		t.Errorf("%q, not %q", got, want)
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

// A drift that stays is not logged again.
func TestDriftIsReportedOnce(t *testing.T) {
	var log strings.Builder
	n := &Node{serves: map[string]serving{}, advanced: make(chan struct{}), meter: newDriftMeter(), config: Config{Logger: slog.New(slog.NewTextHandler(&log, nil)), Now: time.Now}}
	n.note("production", serving{ActivationIndex: 4})
	served := Serving{Environment: "production", ActivationIndex: 4}
	broken := inspection{complete: true, drift: []Drift{{Kind: DriftSource, Object: "roads", Message: "gone"}}}
	for _, step := range []struct {
		found inspection
		new   bool
	}{{broken, true}, {broken, false}, {inspection{}, false}, {inspection{complete: true}, true}, {inspection{complete: true}, false}} {
		before := log.Len()
		n.report(t.Context(), served, step.found)
		if (log.Len() > before) != step.new {
			t.Errorf("%+v is new: %t", step.found, !step.new)
		}
	}
	if text := log.String(); !strings.Contains(text, msgDriftFound) || !strings.Contains(text, msgDriftOver) {
		t.Error("it is not told, or not that it is over")
	}
}

func TestCatalogIsRebuiltOnlyForTheActivationThatWasInspected(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer n.Close()
	l.begin("points.geojson", "cities")
	l.activate()
	l.catchUp(n)
	s := n.Serves()[0]
	model, _, _ := n.modelFromDisk(labEnvironment, s.Digest)
	fingerprint, _ := model.Fingerprint()
	otherEpoch := s
	otherIndex := s
	otherEpoch.Epoch++
	otherIndex.ActivationIndex++
	for name, test := range map[string]struct {
		inspected   Serving
		fingerprint string
	}{"drift": {s, "other"}, "none": {s, fingerprint}, "another epoch": {otherEpoch, "other"}, "another index": {otherIndex, "other"}} {
		if rebuilt, err := n.rebuild(t.Context(), test.inspected, model, test.fingerprint); rebuilt != (name == "drift") || err != nil {
			t.Errorf("%s: %t, %v", name, rebuilt, err)
		}
	}
	if drift := n.inspectCatalog(t.Context(), s, []byte("no bundle")); len(drift) != 1 || drift[0].Object != s.Digest || drift[0].Message == "" {
		t.Errorf("%+v", drift)
	}
}
