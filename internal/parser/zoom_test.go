package parser

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func TestZoomRangeIsObeyedOrRefused(t *testing.T) {
	for members, want := range map[string][2]int{
		"minZoom: 10": {10, 24}, "maxzoom: 0": {0, 0}, "maxZoom: 7, minZoom: 7": {7, 7}, "minZoom: null, maxZoom: 24": {0, 24},
	} {
		parsed := stopsWith(model.NewestDialect, "pg", members)
		if len(parsed.Problems) > 0 || parsed.Dialect != dialects.ZoomRange || !parsed.Must {
			t.Fatalf("%s: %+v", members, parsed)
		}
		if first, last := parsed.Model.Services[0].Layers[0].ZoomRange(); [2]int{first, last} != want {
			t.Errorf("%s: %d to %d", members, first, last)
		}
		stored := stopsWith(dialects.ZoomRange-1, "pg", members)
		if first, last := stored.Model.Services[0].Layers[0].ZoomRange(); first != 0 || last != 24 {
			t.Errorf("%s changes the meaning of a stored version", members)
		}
	}
	for members, want := range map[string]string{
		"minZoom: -1": "from 0 to 24", "maxZoom: 25": "from 0 to 24", "minZoom: 2.5": "integer", "minZoom: ten": "number",
		"minZoom: 8, maxZoom: 7": "greater than maxZoom", "maxZoom: 7, minZoom: 8": "greater than maxZoom",
	} {
		parsed := stopsWith(model.NewestDialect, "csv", members)
		if parsed.Model != nil || !strings.Contains(parsed.Problems[0].Message, want) {
			t.Errorf("%s: %v", members, parsed.Problems)
		}
	}
}
