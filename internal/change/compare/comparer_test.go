package compare

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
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
func (s store) model(layer model.Layer, content string) *model.Model {
	source := model.DataSource{ID: "files", Type: model.TypeGeoJSON, ConnectionString: "trees.geojson"}
	if content != "" {
		sum := sha256.Sum256([]byte(content))
		source.ConnectionString = ""
		source.Data = model.DataFile{Path: "data/trees.geojson", SHA256: hex.EncodeToString(sum[:]), Size: int64(len(content))}
		source.Dialect = model.NewestDialect
		s[source.Data.SHA256] = []byte(content)
	}
	layer.ID = "trees"
	layer.DataSource = source.ID
	layer.GeometryType = cmp.Or(layer.GeometryType, "Geometry")
	return &model.Model{Services: []model.Service{{ID: "gis", Layers: []model.Layer{layer}}}, DataSources: []model.DataSource{source}}
}

func collection(features ...string) string {
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
}

func tree(id int, place float64, properties string) string {
	return fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%g,47]},"properties":{%s}}`, id, place, properties)
}

// onDisk returns a cache whose indexes a child process can open.
func onDisk(t *testing.T) *dataset.Cache {
	indexes := dataset.NewCache(dataset.Config{Directory: t.TempDir()})
	t.Cleanup(indexes.Close)
	return indexes
}

// ballast is a property that makes a layer large enough for a child process.
func ballast() string { return `"notes":"` + strings.Repeat("x", inlineBytes) + `"` }

// One Comparer gets all cases, so a result that it remembers must not stand in for another filter, id or list of columns.
func TestModels(t *testing.T) {
	limes := `"kind":"lime","ref":`
	oaks := `"kind":"oak","ref":`
	before := collection(tree(1, 7, limes+`"a"`), tree(2, 8, limes+`"b",`+ballast()), tree(3, 9, limes+`"c"`), tree(4, 10, limes+`"d"`))
	after := collection(tree(5, 6, limes+`"e"`), tree(4, 11, oaks+`"d"`), tree(3, 9, oaks+`"c"`), tree(2, 8, limes+`"b",`+ballast()))
	var all model.Layer
	onlyLimes := model.Layer{Filter: "kind = 'lime'"}
	indexes := onDisk(t)
	comparers := []*Comparer{{}, {Executable: os.Args[0], Indexes: indexes}}
	for _, test := range []struct {
		name                string
		old, next           model.Layer
		before, after, want string
	}{
		{"features in another order", all, all, before, after, "1 added, 1 removed, 1 moved (76 km), 1 changed, of 4; changes in kind"},
		{"hidden rows do not count", onlyLimes, onlyLimes, before, after, "1 added, 3 removed, of 4"},
		{"rows that were hidden", model.Layer{Filter: "ref <> 'a'"}, all, before, after, "1 added, 1 moved (76 km), 1 changed, of 3; 1 hidden row becomes visible; changes in kind"},
		{"hidden columns do not change", listing("ref"), listing("ref"), before, after, "1 added, 1 removed, 1 moved (76 km), of 4"},
		{"only columns that are public on both sides count", listing("ref"), listing("ref", "kind"), before, after,
			"1 added, 1 removed, 1 moved (76 km), of 4; publishes the column kind"},
		{"another id", all, model.Layer{IDColumn: "ref"}, before, after,
			"1 added, 1 removed, 1 moved (76 km), 1 changed, of 4; changes in kind; 3 feature ids change, so links to these features break"},
		{"the same file", all, all, before, before, ""},
		{"the same features, written anew", all, all, before, "\ufeff" + strings.ReplaceAll(before, ",", ",\r\n"), "no feature changes"},
		{"a new filter hides features of the same file", all, onlyLimes, after, after, "2 removed, of 4"},
		{"a file that replaces other data", all, all, "", after, "4 features after; those before are not in the repository"},
		{"other data replace a file", all, all, after, "", "4 features before; those after are not in the repository"},
		{"other data on both sides", all, all, "", "", ""},
		{"a broken file", all, all, before, "{", "not compared: the new data cannot be read"},
		{"a file that was broken", all, all, "{", after, "4 features after; the earlier data cannot be read"},
	} {
		for _, c := range comparers {
			files := store{}
			got := ""
			for _, found := range c.Models(t.Context(), files.model(test.old, test.before), files.model(test.next, test.after), files.open) {
				got, _, _ = strings.Cut(found.Change.String(), ": data/trees.geojson")
				if model.HasErrors(found.Problems) != (test.after == "{") {
					t.Errorf("%s: the problems are %v", test.name, found.Problems)
				}
			}
			if got != test.want {
				t.Errorf("%s, child %t: %q, not %q", test.name, c.Executable != "", got, test.want)
			}
		}
	}
}

// A large capture is compared in a child process, which has to know that its threshold is lower than that of a file.
func TestChildAppliesTheThresholdOfCaptures(t *testing.T) {
	c := &Comparer{Executable: os.Args[0], Indexes: onDisk(t)}
	old := viewOfText(t, c, stops(100, 100, `"zone":#`))
	next := viewOfText(t, c, stops(90, 90, `"zone":#`))
	for kind, wantSigns := range map[viewKind]int{fileView: 0, captureView: 1} {
		next.kind = kind
		change, err := c.inChild(t.Context(), old, next)
		if err != nil || len(change.Change.Signs) != wantSigns {
			t.Errorf("kind %d: the signs are %v, want %d: %v", kind, change.Change.Signs, wantSigns, err)
		}
	}
}

// A layer that appears or goes away is counted, whatever ids its features have.
func TestNewAndRemovedLayers(t *testing.T) {
	files := store{}
	model := files.model(model.Layer{}, collection(`{"type":"Feature"}`, `{"type":"Feature"}`))
	var c Comparer
	added := c.Models(t.Context(), nil, model, files.open)
	removed := c.Models(t.Context(), model, nil, files.open)
	if len(added) != 1 || added[0].Change.String() != "2 added" || len(removed) != 1 || removed[0].Change.String() != "2 removed, of 2" {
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
	indexes := onDisk(t)
	before := files.model(model.Layer{}, collection(tree(1, 7, ballast()), tree(2, 7, "")))
	three := collection(tree(1, 7, ballast()), tree(2, 7, ""), tree(3, 7, `"new":1`))
	after := files.model(model.Layer{}, three)
	const known = "2 features before, 3 after; "
	for want, c := range map[string]*Comparer{
		"1 added, of 2":                               {MaxFeatures: 3},
		known + "too many to compare":                 {MaxFeatures: 2},
		known + "the comparison took longer than 1ns": {MaxTime: time.Nanosecond},
		known + "the comparison took longer than 2ns": {Executable: os.Args[0], MaxTime: 2 * time.Nanosecond},
		known + "the comparison failed: fork/exec /nowhere: no such file or directory": {Executable: "/nowhere"},
	} {
		c.Indexes = indexes
		if found := c.Models(t.Context(), before, after, files.open); len(found) != 1 || found[0].Change.String() != want+"; publishes the column new" {
			t.Errorf("%v, not %s", found, want)
		}
	}
	if runtime.GOOS != "linux" {
		return // only Linux enforces a child's memory limit
	}
	large := files.model(model.Layer{}, strings.Replace(three, `"Point","coordinates":[7,47]`, `"MultiPoint","coordinates":[`+strings.Repeat("[7,47],", 1<<20)+"[7,47]]", 1))
	c := Comparer{Executable: smallWorker(t), Indexes: indexes, MaxMemory: 32 << 20}
	if found := c.Models(t.Context(), before, large, files.open); found[0].Change.Reason != errMemory.Error() {
		t.Errorf("too much memory: %v", found)
	}
}

// A layer can expect not-compared, so that sign must not stand for a comparison that failed.
func TestOnlyNewDataBeyondTheSizeLimitsAreNotCompared(t *testing.T) {
	files := store{}
	three := stops(3, 3, `"zone":#`)
	before := files.model(model.Layer{}, three)
	newData := files.model(model.Layer{}, stops(4, 4, `"zone":#`))
	for name, test := range map[string]struct {
		comparer *Comparer
		after    *model.Model
		want     bool
	}{
		"new data":      {&Comparer{MaxFeatures: 2}, newData, true},
		"the same file": {&Comparer{MaxFeatures: 2}, files.model(model.Layer{IDColumn: "zone"}, three), false},
		"a timeout":     {&Comparer{MaxTime: time.Nanosecond}, newData, false},
	} {
		change := test.comparer.Models(t.Context(), before, test.after, files.open)[0].Change
		got := slices.ContainsFunc(change.Signs, func(s datachange.Sign) bool { return s.Code == model.SignNotCompared })
		if change.Compared || got != test.want {
			t.Errorf("%s: compared is %t, and the signs are %v", name, change.Compared, change.Signs)
		}
	}
}

// A file that is gone keeps only its own layer from being compared.
func TestOneLayerThatFails(t *testing.T) {
	files := store{}
	one := files.model(model.Layer{}, collection(tree(1, 7, "")))
	two := files.model(model.Layer{}, collection(tree(1, 7, ""), tree(2, 7, "")))
	two.Services[0].Layers[0].ID = "shrubs"
	two.Services[0].Layers[0].DataSource = "shrubs"
	two.DataSources[0].ID = "shrubs"
	both := &model.Model{Services: []model.Service{one.Services[0], two.Services[0]}, DataSources: append(one.DataSources, two.DataSources...)}
	delete(files, one.DataSources[0].Data.SHA256)
	found := new(Comparer).Models(t.Context(), nil, both, files.open)
	if len(found) != 2 || !strings.HasSuffix(found[0].Change.Reason, "data/trees.geojson is not kept any more") || found[1].Change.String() != "2 added" {
		t.Fatalf("%v", found)
	}
	if len(found[0].Problems) > 0 {
		t.Errorf("the commit is blamed for it: %v", found[0].Problems)
	}
}

// A worker that cannot do its job gives no result.
func TestWorkerWithABadJob(t *testing.T) {
	for sent, want := range map[string]int{"{": exitBadJob, `{"Old":{"Index":"/nowhere"},"Memory":1073741824}`: exitBroken} {
		worker := exec.CommandContext(t.Context(), os.Args[0], WorkerCommand)
		worker.Stdin = strings.NewReader(sent)
		if out, err := worker.Output(); worker.ProcessState.ExitCode() != want || len(out) > 0 {
			t.Errorf("%q: %s, %v", sent, out, err)
		}
	}
}
