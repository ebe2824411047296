package registry

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// hanging opens sources that never answer a check.
type hanging struct{ *fakeDriver }

type hangingSource struct{ Source }

func (h hanging) Open(ctx context.Context, spec Spec) (Source, error) {
	source, err := h.fakeDriver.Open(ctx, spec)
	if err != nil || !strings.HasPrefix(spec.ConnectionString, "hang") {
		return source, err
	}
	return hangingSource{source}, nil
}

func (s hangingSource) Check(ctx context.Context, _ *model.Layer) ([]geo.Finding, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// Each layer of a source that hangs has its own deadline, and other sources are still checked.
func TestProbeGivesUpAHangingSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newTestRegistry(t, hanging{&fakeDriver{}}, nil)
		model := testModel(fakeSourceOf("stuck", "hang"), fakeSourceOf("fine", "works"))
		again := model.Services[0].Layers[0]
		again.ID = "stuck-too"
		model.Services[0].Layers = append(model.Services[0].Layers, again)
		r.Swap("production", mustBuild(t, r, "d", Structural, model))
		begun := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		results, _ := r.Probe(ctx, "production")
		if took := time.Since(begun); took != 10*time.Second || ctx.Err() != nil {
			t.Errorf("it took %v, %v", took, ctx.Err())
		}
		for i, want := range []bool{false, true, false} {
			if results[i].OK != want || (!want && !strings.Contains(results[i].Reason, "does not answer within 5s")) {
				t.Errorf("%+v", results[i])
			}
		}
		r.Swap("production", nil)
	})
}

// A probe that ends early distinguishes sources that did not answer in time from those that it did not wait for.
func TestProbeThatEndsEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newTestRegistry(t, hanging{&fakeDriver{}}, nil)
		var sources []model.DataSource
		for i := range 6 {
			sources = append(sources, fakeSourceOf(fmt.Sprintf("stuck-%d", i), fmt.Sprintf("hang-%d", i)))
		}
		r.Swap("production", mustBuild(t, r, "d", Structural, testModel(sources...)))
		ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second) // four sources are asked at the same time, for five seconds each
		defer cancel()
		results, _ := r.Probe(ctx, "production")
		unknown := 0
		for _, result := range results {
			if result.OK || result.Stalled != strings.Contains(result.Reason, "does not answer within 5s") {
				t.Errorf("%+v", result)
			}
			if !result.Stalled {
				unknown++
			}
		}
		if unknown != 2 || len(results) != 6 {
			t.Errorf("%d of %d are unknown", unknown, len(results))
		}
		r.Swap("production", nil)
	})
}
