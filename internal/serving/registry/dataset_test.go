package registry

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// failingImporter fails every import, after it has called before.
type failingImporter struct {
	Importer
	before func()
}

func (failingImporter) Identify(d Dataset) (string, int64) { return d.Source.ID, 1 }

func (f failingImporter) Import(context.Context, Dataset, func(int64)) error {
	f.before()
	return geo.ErrUnavailable
}

// An import that was cancelled says nothing about its file.
func TestPrepareContinuesUnlessCancelled(t *testing.T) {
	model := testModel(fakeSourceOf("cities", ""), fakeSourceOf("roads", ""))
	model.DataSources[0].Data.SHA256 = "a"
	model.DataSources[1].Data.SHA256 = "b"
	for want, wantImports := range map[error]int{geo.ErrUnavailable: 2, context.Canceled: 1} {
		ctx, cancel := context.WithCancel(t.Context())
		imports := 0
		r := &Registry{config: Config{Importer: failingImporter{before: func() {
			imports++
			if want == context.Canceled {
				cancel()
			}
		}}}}
		r.current.Store(&map[string]*Catalog{})
		if err := r.Prepare(ctx, model, nil); !errors.Is(err, want) || imports != wantImports {
			t.Errorf("%d imports and %v, want %d and %v", imports, err, wantImports, want)
		}
		cancel()
	}
}

// notingImporter notes the sources that it imports or keeps. Each has ten bytes, and those whose id begins with "bad" fail.
type notingImporter struct {
	Driver
	imported, kept []string
}

func (*notingImporter) Identify(d Dataset) (string, int64) { return d.Source.ID, 10 }

func (n *notingImporter) Import(_ context.Context, d Dataset, _ func(int64)) error {
	n.imported = append(n.imported, d.Source.ID)
	if strings.HasPrefix(d.Source.ID, "bad") {
		return errors.New(d.Source.ID)
	}
	return nil
}

func (n *notingImporter) Prune(keep []Dataset, _ func(string) bool) error {
	for _, d := range keep {
		n.kept = append(n.kept, d.Source.ID)
	}
	return nil
}

func modelWithFiles(sources ...string) *model.Model {
	m := &model.Model{Services: []model.Service{{}}}
	for _, id := range sources {
		m.DataSources = append(m.DataSources, model.DataSource{ID: id, Data: model.DataFile{SHA256: id}})
		m.Services[0].Layers = append(m.Services[0].Layers, model.Layer{ID: id, DataSource: id})
	}
	return m
}

func TestEachDatasetIsImportedOnce(t *testing.T) {
	importer := &notingImporter{}
	r := &Registry{config: Config{Importer: importer}}
	r.current.Store(&map[string]*Catalog{})
	var steps []int64
	err := r.Prepare(t.Context(), modelWithFiles("a", "a", "bad1", "bad2"), func(done, _ int64) { steps = append(steps, done) })
	if err == nil || !strings.HasSuffix(err.Error(), ": bad1") || !slices.Equal(importer.imported, []string{"a", "bad1", "bad2"}) || !slices.Equal(steps, []int64{10, 20, 30}) {
		t.Errorf("%q in the steps %v: %v", importer.imported, steps, err)
	}
}

func TestDatasetsOfLiveCatalogsAreKept(t *testing.T) {
	importer := &notingImporter{}
	r := &Registry{config: Config{Importer: importer}, live: map[*Catalog]struct{}{}}
	r.current.Store(&map[string]*Catalog{})
	if _, problems := r.Build(t.Context(), BuildInput{Model: modelWithFiles("served")}); len(problems) > 0 {
		t.Fatal(problems)
	}
	if err := r.Prune([]*model.Model{modelWithFiles("retained")}, nil); err != nil || !slices.Equal(importer.kept, []string{"served", "retained"}) {
		t.Errorf("%q, %v", importer.kept, err)
	}
}

func TestConnectionThatNamesAStoredFile(t *testing.T) {
	stored := strings.Repeat("ab", 32)
	other := strings.Repeat("cd", 32)
	r := &Registry{config: Config{Stored: func(hash string) bool { return hash != other }}}
	for connection, want := range map[string]bool{"../data/" + strings.ToUpper(stored): true, other: false, "ab.geojson": false} {
		if r.namesStoredFile(connection) != want || (&Registry{}).namesStoredFile(connection) {
			t.Errorf("%s: %t", connection, !want)
		}
	}
}
