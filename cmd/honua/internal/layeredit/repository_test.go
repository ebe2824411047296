package layeredit

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

// repository is a configuration with one environment.
type repository struct {
	*testing.T

	dir string
}

func newRepository(t *testing.T) *repository {
	t.Helper()
	r := &repository{T: t, dir: t.TempDir()}
	r.write("environments/production/metadata.json", `{"services": []}`)
	return r
}

func (r *repository) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *repository) write(name, content string) {
	r.Helper()
	r.must(os.MkdirAll(filepath.Dir(filepath.Join(r.dir, name)), 0o700))
	r.must(os.WriteFile(filepath.Join(r.dir, name), []byte(content), 0o600))
}

// open reads the files as they are now.
func (r *repository) open() *Editor { return r.openOnly("") }

func (r *repository) openOnly(environment string) *Editor {
	r.Helper()
	tree, err := checkout.Open(r.dir, gitsync.Limits{})
	r.must(err)
	r.Cleanup(tree.Close)
	e, err := Open(r.Context(), tree, r.dir, environment)
	r.must(err)
	r.Cleanup(e.Close)
	return e
}

func (r *repository) add(name, content string, o Options) Result {
	r.Helper()
	r.write(name, content)
	results, err := r.open().Add(r.Context(), []string{name}, o)
	r.must(err)
	return results[0]
}

func (r *repository) update(id string, given Settings) Result {
	r.Helper()
	results, err := r.open().Update(r.Context(), id, given, Columns{})
	r.must(err)
	return results[0]
}

// served returns the properties of a layer's features, or why a node refuses it.
func (r *repository) served(id string) (features []map[string]any, refusal error) {
	r.Helper()
	e := r.open()
	layer, _ := e.models["production"].Layer(id)
	source, _ := e.models["production"].DataSource(layer.DataSource)
	x, err := e.indexes.Open(r.Context(), dataset.SpecOf(source, &layer))
	if err != nil {
		return nil, err
	}
	defer x.Close()
	var found inspection
	found.Findings = x.Check(&layer)
	features = make([]map[string]any, x.Len())
	for i := range features {
		r.must(json.Unmarshal(x.Properties(i), &features[i]))
	}
	return features, found.refusal()
}
