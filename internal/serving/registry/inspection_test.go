package registry

import (
	"context"
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// inspected is a source that counts how often its data are inspected.
type inspected struct {
	*fakeSource
	looks int
}

func (s *inspected) Open(context.Context, Spec) (Source, error) { return s, nil }

func (s *inspected) Inspect(context.Context) (func(*model.Layer) []geo.Finding, error) {
	s.looks++
	return func(layer *model.Layer) []geo.Finding {
		return []geo.Finding{{Code: geo.CodeFeature, Warning: true, Message: fmt.Sprint("look ", s.looks, " for ", layer.ID)}}
	}, nil
}

// Each build inspects the data of a source once, however many layers use it, and compares every layer with them.
func TestDataAreLookedAtOnceForAllLayers(t *testing.T) {
	source := &inspected{fakeSource: &fakeSource{driver: &fakeDriver{}}}
	r, _ := newTestRegistry(t, source, nil)
	model := testModel(fakeSourceOf("files", "a"))
	for i := range 100 {
		layer := model.Services[0].Layers[0]
		layer.ID = fmt.Sprint("layer-", i)
		model.Services[0].Layers = append(model.Services[0].Layers, layer)
	}
	for round := 1; round <= 2; round++ {
		built, problems := r.Build(t.Context(), BuildInput{Environment: "production", Digest: "d", Model: model, Checks: Strict})
		if built == nil || len(problems) != 101 || source.looks != round {
			t.Fatalf("%d problems, %d looks in round %d", len(problems), source.looks, round)
		}
		built.Release()
	}
}
