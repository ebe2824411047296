package plans

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// describedModel has count services, each with one layer and one data source, which all have the same description.
func describedModel(count int, description string) *model.Model {
	m := &model.Model{}
	for i := range count {
		service := fmt.Sprint("Service", i)
		source := fmt.Sprint("Source", i)
		layer := model.Layer{ID: fmt.Sprint("Layer", i), Service: service, DataSource: source, Description: description}
		m.Services = append(m.Services, model.Service{ID: service, Description: description, Layers: []model.Layer{layer}})
		m.DataSources = append(m.DataSources, model.DataSource{ID: source, Type: model.TypePostgreSQL, Description: description})
	}
	return m
}

// The ids have capital letters, so each case-insensitive comparison allocates, and allocations count the lookups.
func TestValuesTakeLinearWork(t *testing.T) {
	allocations := func(count int) float64 {
		before := describedModel(count, "before")
		after := describedModel(count, "after")
		plan := Diff(before, after)
		var values []Value
		allocated := testing.AllocsPerRun(1, func() { values = Values(plan, before, after) })
		if len(values) != 3*count {
			t.Fatalf("%d values for %d services, layers and data sources each", len(values), count)
		}
		for _, v := range values {
			namesItsLayer := v.Kind != KindDataSource || len(v.Layers) == 1
			if v.Field != "description" || v.Before != "before" || v.After != "after" || !namesItsLayer {
				t.Fatalf("unexpected value %+v", v)
			}
		}
		return allocated
	}
	small := allocations(100)
	large := allocations(800)
	if large > 10*small {
		t.Errorf("%.0f allocations, and %.0f for eight times as many changes", small, large)
	}
}
