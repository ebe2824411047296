package compare

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry/geojson"
)

// TestMain makes this program its own worker.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == WorkerCommand {
		os.Exit(WorkerMain(context.Background(), os.Stdin, os.Stdout))
	}
	os.Exit(m.Run())
}

// store has the files of a test by their hashes.
type store map[string][]byte

func (s store) open(hash string) io.WriterTo {
	if content, found := s[hash]; found {
		return bytes.NewReader(content)
	}
	return nil
}

// model returns a model with one layer that reads a file. An empty content is no file of the repository.
func (s store) model(layer catalog.Layer, content string) *catalog.Model {
	source := catalog.DataSource{ID: "files", Type: catalog.TypeGeoJSON, ConnectionString: "trees.geojson"}
	if content != "" {
		sum := sha256.Sum256([]byte(content))
		source.ConnectionString, source.Data = "", catalog.DataFile{Path: "data/trees.geojson", SHA256: hex.EncodeToString(sum[:]), Size: int64(len(content))}
		s[source.Data.SHA256] = []byte(content)
	}
	layer.ID, layer.DataSource = "trees", source.ID
	return &catalog.Model{Services: []catalog.Service{{ID: "gis", Layers: []catalog.Layer{layer}}}, DataSources: []catalog.DataSource{source}}
}

func collection(features ...string) string {
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
}

func tree(id int, place float64, properties string) string {
	return fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%g,47]},"properties":{%s}}`, id, place, properties)
}

func TestModels(t *testing.T) {
	number := func(n int) *int { return &n }
	limes, oaks := `"kind":"lime"`, `"kind":"oak"`
	before := collection(tree(1, 7, limes), tree(2, 8, limes), tree(3, 9, limes), tree(4, 10, limes))
	after := collection(tree(5, 7, limes), tree(4, 11, oaks), tree(3, 9, oaks), tree(2, 8, limes))
	all := catalog.DataChange{Added: 1, Removed: 1, Moved: 1, Changed: 1, Before: number(4), After: number(4), Compared: true}
	kind, secret := []catalog.Property{{Name: "kind", Type: "string"}}, []catalog.Property{{Name: "secret", Type: "string"}}
	nameless := strings.ReplaceAll(before, `"id":2,`, "")
	box, wider := []float64{7, 47, 10, 47}, []float64{7, 47, 11, 47}
	for _, test := range []struct {
		name          string
		old, next     catalog.Layer
		before, after string
		want          *catalog.DataChange
	}{
		{"features in another order", catalog.Layer{}, catalog.Layer{}, before, after, &all},
		{"the same file", catalog.Layer{}, catalog.Layer{}, before, before, nil},
		{"the same features, written anew", catalog.Layer{}, catalog.Layer{}, before, "\ufeff" + strings.ReplaceAll(before, ",", ",\r\n"),
			&catalog.DataChange{Before: number(4), After: number(4), Compared: true}},
		{"hidden columns do not change", catalog.Layer{Properties: secret}, catalog.Layer{Properties: secret}, before, after,
			&catalog.DataChange{Added: 1, Removed: 1, Moved: 1, Before: number(4), After: number(4), Compared: true}},
		{"only columns that are public on both sides count", catalog.Layer{Properties: secret}, catalog.Layer{Properties: append(secret, kind...)}, before, after,
			&catalog.DataChange{Added: 1, Removed: 1, Moved: 1, Before: number(4), After: number(4), Compared: true}},
		{"hidden rows do not count", catalog.Layer{Filter: "kind = 'lime'"}, catalog.Layer{Filter: "kind = 'lime'"}, before, after,
			&catalog.DataChange{Added: 1, Removed: 3, Before: number(4), After: number(2), Compared: true}},
		{"a new filter hides features of the same file", catalog.Layer{}, catalog.Layer{Filter: "kind = 'oak'"}, after, after,
			&catalog.DataChange{Removed: 2, Before: number(4), After: number(2), Compared: true}},
		{"another id", catalog.Layer{}, catalog.Layer{IDColumn: "kind"}, before, before,
			&catalog.DataChange{Before: number(4), After: number(4), Reason: reasonIDs, ExtentBefore: box, ExtentAfter: box}},
		{"no id before", catalog.Layer{}, catalog.Layer{}, nameless, after,
			&catalog.DataChange{Before: number(4), After: number(4), Reason: reasonIDs, ExtentBefore: box, ExtentAfter: wider}},
		{"no id after", catalog.Layer{}, catalog.Layer{}, after, nameless,
			&catalog.DataChange{Before: number(4), After: number(4), Reason: reasonIDs, ExtentBefore: wider, ExtentAfter: box}},
		{"one id twice after", catalog.Layer{}, catalog.Layer{}, before, strings.ReplaceAll(after, `"id":5`, `"id":4`),
			&catalog.DataChange{Before: number(4), After: number(4), Reason: reasonIDs, ExtentBefore: box, ExtentAfter: wider}},
		{"a new id twice", catalog.Layer{}, catalog.Layer{}, before, collection(tree(7, 7, limes), tree(7, 10, limes)),
			&catalog.DataChange{Before: number(4), After: number(2), Reason: reasonIDs, ExtentBefore: box, ExtentAfter: box}},
		{"a file that replaces other data", catalog.Layer{}, catalog.Layer{}, "", after,
			&catalog.DataChange{After: number(4), Reason: "those before are not in the repository"}},
		{"other data replace a file", catalog.Layer{}, catalog.Layer{}, after, "",
			&catalog.DataChange{Before: number(4), Reason: "those after are not in the repository"}},
		{"other data on both sides", catalog.Layer{}, catalog.Layer{}, "", "", nil},
		{"a broken file", catalog.Layer{}, catalog.Layer{}, before, "{",
			&catalog.DataChange{Before: number(4), Reason: "data/trees.geojson cannot be read: not a GeoJSON FeatureCollection: line 1, column 1: unexpected end of JSON input"}},
		{"a filter that the file does not fit", catalog.Layer{}, catalog.Layer{Filter: "height > 3"}, before, after, &catalog.DataChange{Before: number(4),
			Reason: `data/trees.geojson cannot be read: the layer's own filter cannot be read: `}},
	} {
		for _, executable := range []string{"", os.Args[0]} {
			t.Run(test.name+" "+executable, func(t *testing.T) {
				files := store{}
				c := Comparer{Executable: executable}
				found := c.Models(t.Context(), files.model(test.old, test.before), files.model(test.next, test.after), files.open)
				if test.want == nil {
					if len(found) > 0 {
						t.Fatalf("%v", found[0].Change)
					}
					return
				}
				if len(found) != 1 {
					t.Fatalf("%d layers are compared", len(found))
				}
				if got := &found[0].Change; strings.HasSuffix(test.want.Reason, ": ") && strings.HasPrefix(got.Reason, test.want.Reason) {
					got.Reason = test.want.Reason
				}
				if diff := cmp.Diff(*test.want, found[0].Change); diff != "" {
					t.Errorf("(-want +got)\n%s", diff)
				}
			})
		}
	}
}

// A layer that appears or goes away is counted, whatever ids its features have.
func TestNewAndRemovedLayers(t *testing.T) {
	files := store{}
	model := files.model(catalog.Layer{}, collection(`{"type":"Feature"}`, `{"type":"Feature"}`))
	var c Comparer
	added, removed := c.Models(t.Context(), nil, model, files.open), c.Models(t.Context(), model, nil, files.open)
	if len(added) != 1 || added[0].Change.String() != "2 added" || len(removed) != 1 || removed[0].Change.String() != "2 removed" {
		t.Errorf("%v, %v", added, removed)
	}
}

// smallWorker builds the child without the race detector, under which its memory is not limited.
func smallWorker(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "dataworker")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", path, "./internal/dataworker").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}

// Past a limit, the answer has what is known, and the reason. Each case has only one limit in its way.
func TestLimits(t *testing.T) {
	files := store{}
	before, after := files.model(catalog.Layer{}, collection(tree(1, 7, ""), tree(2, 7, ""))), files.model(catalog.Layer{}, collection(tree(1, 7, ""), tree(2, 7, ""), tree(3, 7, "")))
	large := files.model(catalog.Layer{}, collection(tree(1, 7, `"text":"`+strings.Repeat("x", 80<<20)+`"`)))
	for _, test := range []struct {
		name  string
		c     *Comparer
		after *catalog.Model
		want  string
	}{
		{"enough room", &Comparer{MaxFeatures: 3}, after, "1 added"},
		{"too many ids", &Comparer{MaxFeatures: 2}, after, "2 features before, 3 after; too many to compare"},
		{"too many before", &Comparer{MaxFeatures: 1}, after, "2 features before, 3 after; too many to compare"},
		{"no time", &Comparer{MaxTime: time.Nanosecond}, after, "not compared: the comparison took longer than 1ns"},
		{"no time for the child", &Comparer{Executable: os.Args[0], MaxTime: time.Nanosecond}, after, "not compared: the comparison took longer than 1ns"},
		{"too much memory", &Comparer{Executable: smallWorker(t), MaxMemory: 64 << 20}, large, "not compared: " + errMemory.Error()},
		{"no program", &Comparer{Executable: "/nowhere"}, after, "not compared: the comparison failed: fork/exec /nowhere: no such file or directory"},
	} {
		t.Run(test.name, func(t *testing.T) {
			found := test.c.Models(t.Context(), before, test.after, files.open)
			if len(found) != 1 || found[0].Change.String() != test.want {
				t.Errorf("%v", found)
			}
		})
	}
}

// A file that is gone keeps only its own layer from being compared.
func TestOneLayerThatFails(t *testing.T) {
	files := store{}
	one := files.model(catalog.Layer{}, collection(tree(1, 7, "")))
	two := files.model(catalog.Layer{}, collection(tree(1, 7, ""), tree(2, 7, "")))
	two.Services[0].Layers[0].ID, two.Services[0].Layers[0].DataSource, two.DataSources[0].ID = "shrubs", "shrubs", "shrubs"
	both := &catalog.Model{Services: []catalog.Service{one.Services[0], two.Services[0]}, DataSources: append(one.DataSources, two.DataSources...)}
	delete(files, one.DataSources[0].Data.SHA256)
	for _, executable := range []string{"", os.Args[0]} {
		c := Comparer{Executable: executable}
		found := c.Models(t.Context(), nil, both, files.open)
		if len(found) != 2 || found[0].Change.String() != "not compared: data/trees.geojson is not kept any more" || found[1].Change.String() != "2 added" {
			t.Errorf("%v", found)
		}
	}
}

// One worker compares several layers.
func TestTwoLayersInOneJob(t *testing.T) {
	files := store{}
	one := files.model(catalog.Layer{}, collection(tree(1, 7, "")))
	two := files.model(catalog.Layer{}, collection(tree(1, 7, ""), tree(2, 7, "")))
	both := job{Features: 10, Pairs: []pair{pairOf(catalog.DataPairs(nil, one)[0]), pairOf(catalog.DataPairs(nil, two)[0])}}
	var found []string
	if err := both.here(t.Context(), files.open, func(c catalog.DataChange) { found = append(found, c.String()) }); err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff([]string{"1 added", "2 added"}, found); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}

// A worker whose caller is gone gives no result, which would say that a file is unreadable.
func TestWorkerWithoutItsCaller(t *testing.T) {
	p := pairOf(catalog.DataPairs(nil, store{}.model(catalog.Layer{}, collection(tree(1, 7, ""))))[0])
	in, out := io.Pipe()
	_ = in.Close()
	if change, err := p.compare(t.Context(), &files{in: bufio.NewReader(strings.NewReader("")), out: json.NewEncoder(out)}, 10); !errors.Is(err, errGone) {
		t.Errorf("%v, %v", change, err)
	}
}

// A file whose reading failed is unreadable, unless it failed only because the time was over.
func TestNoResultAfterTheTime(t *testing.T) {
	p := pairOf(catalog.DataPairs(nil, store{}.model(catalog.Layer{}, collection(tree(1, 7, ""))))[0])
	compare := func(ctx context.Context) (catalog.DataChange, error) {
		broken := bufio.NewReader(iotest.ErrReader(errors.New("the file ends")))
		return p.compare(ctx, &files{in: broken, out: json.NewEncoder(io.Discard)}, 10)
	}
	if change, err := compare(t.Context()); err != nil || !strings.Contains(change.Reason, "data/trees.geojson cannot be read: ") {
		t.Errorf("in time: %v, %v", change, err)
	}
	late, cancel := context.WithCancel(t.Context())
	cancel()
	if change, err := compare(late); err == nil {
		t.Errorf("too late: %v", change)
	}
}

// In each case of these tests, one check alone decides.

// Features are compared one by one only if each has an id of its own on both sides. A feature that stays needs no more memory.
func TestWhenFeaturesAreCompared(t *testing.T) {
	feature := func(id uint64) geojson.Feature {
		return geojson.Feature{Fingerprint: geojson.Fingerprint{ID: [2]uint64{id, 1}}}
	}
	for name, test := range map[string]struct {
		before, after []uint64
		reason        string
	}{
		"as many as there may be":  {[]uint64{1, 2}, []uint64{2, 1}, ""},
		"one more":                 {[]uint64{1, 2}, []uint64{2, 3}, reasonMany},
		"the same id twice before": {[]uint64{1, 1}, []uint64{1}, reasonIDs},
		"the same id twice after":  {[]uint64{1}, []uint64{1, 1}, reasonIDs},
	} {
		sum := newTally(2)
		for _, id := range test.before {
			sum.before(feature(id))
		}
		for _, id := range test.after {
			sum.after(feature(id))
		}
		if change := sum.result(side{}, side{}); change.Reason != test.reason || change.Compared != (test.reason == "") {
			t.Errorf("%s: %+v", name, change)
		}
	}
}

// If the caller vanishes in the middle of a file, the worker ends without a result, whatever the file has until there.
func TestWorkersWhoseCallerVanishes(t *testing.T) {
	const twice = `{"features":[],"features":[]}` // refused at once, without the rest
	one := job{Features: 10, Memory: 1 << 30, Pairs: []pair{{New: &shown{File: catalog.DataFile{Path: "data/trees.geojson", SHA256: "a", Size: int64(len(twice)) + 10}}}}}
	line, err := json.Marshal(one)
	if err != nil {
		t.Fatal(err)
	}
	for sent, want := range map[string]int{
		string(line) + "\n" + twice: exitBroken, string(line) + "\n" + twice + strings.Repeat(" ", 10): 0, "{": exitBadJob,
	} {
		worker := exec.CommandContext(t.Context(), os.Args[0], WorkerCommand)
		worker.Stdin = strings.NewReader(sent)
		out, err := worker.Output()
		if code := worker.ProcessState.ExitCode(); code != want || strings.Contains(string(out), "Result") != (want == 0) {
			t.Errorf("%q ends with %d, not %d: %s, %v", sent, code, want, out, err)
		}
	}
	in := bufio.NewReader(strings.NewReader(""))
	unread := &files{in: in, out: json.NewEncoder(io.Discard), left: io.LimitedReader{R: in, N: 5}}
	if _, err := unread.open(catalog.DataFile{}); !errors.Is(err, errGone) {
		t.Errorf("the next file begins in the middle of another one: %v", err)
	}
}
