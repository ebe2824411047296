package registry

import (
	"context"
	"errors"
	"testing"
)

// failingImporter fails every import, after it has called before.
type failingImporter struct {
	Importer
	before func()
}

func (failingImporter) Identify(d Dataset) (string, int64) { return d.Source.ID, 1 }

func (f failingImporter) Import(context.Context, Dataset, func(int64)) error {
	f.before()
	return ErrUnavailable
}

// An import that was cancelled says nothing about its file.
func TestPrepareContinuesUnlessCancelled(t *testing.T) {
	model := testModel(fakeSourceOf("cities", ""), fakeSourceOf("roads", ""))
	model.DataSources[0].Data.SHA256, model.DataSources[1].Data.SHA256 = "a", "b"
	for want, wantImports := range map[error]int{ErrUnavailable: 2, context.Canceled: 1} {
		ctx, cancel := context.WithCancel(t.Context())
		imports := 0
		r := &Registry{config: Config{Importer: failingImporter{before: func() {
			if imports++; want == context.Canceled {
				cancel()
			}
		}}}}
		if err := r.Prepare(ctx, model, nil); !errors.Is(err, want) || imports != wantImports {
			t.Errorf("%d imports and %v, want %d and %v", imports, err, wantImports, want)
		}
		cancel()
	}
}
