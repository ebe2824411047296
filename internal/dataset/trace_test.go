package dataset

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// I31: the key of an index is a part of its edition and its ETags, so one key must never have two geometries.
func TestEdgesAreTracedOnlyUnderANewKey(t *testing.T) {
	l := newLab(t)
	files := l.commit(`{"type":"Feature","properties":{},"geometry":{"type":"LineString","coordinates":[[-2e5,-2e6],[2e5,-2e6]]}}`).Files
	cache := l.start(Config{})
	for dialect, want := range map[model.Dialect]int{9: 348, 10: 11, 11: 360} { // each end is atan(0.1) from the antimeridian
		source := model.DataSource{Type: fileformat.GeoJSON, Dialect: dialect, Files: files}
		box := l.open(cache, SpecOf(source, &model.Layer{SRID: 3031})).Bound(0)
		if got := int(box.Right() - box.Left()); got != want {
			t.Errorf("in dialect %d, the line spans %d degrees, want %d", dialect, got, want)
		}
	}
}
