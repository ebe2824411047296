package registry

import (
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Limits of the damaged features of a layer that are remembered, listed in a finding, and logged.
const (
	keptDamaged  = 1000
	shownDamaged = 5
	loggedDamage = 20
)

// whereToLook ends a finding from which the ids of features are redacted.
const whereToLook = "the node's log has the ids and the reasons"

// Damaged remembers which features of a source are served without a geometry because theirs cannot be shown. One bad
// feature thus does not hide the others, and operators still learn of it. The zero value is ready for use.
type Damaged struct {
	mu      sync.Mutex
	byLayer map[string]map[string]string // reasons by table, geometry column and id column, then by feature
}

// damagedKey is equal for all layers that show the same features.
func damagedKey(layer *model.Layer) string {
	return layer.Table + "\x00" + layer.GeometryColumn + "\x00" + layer.IDColumn
}

// Note records a damaged feature, and logs it the first time.
func (d *Damaged) Note(logger *slog.Logger, layer *model.Layer, id, reason string) {
	d.mu.Lock()
	features := d.byLayer[damagedKey(layer)]
	_, known := features[id]
	count := len(features)
	if known || count >= keptDamaged {
		d.mu.Unlock()
		return
	}
	if features == nil {
		features = make(map[string]string)
		if d.byLayer == nil {
			d.byLayer = make(map[string]map[string]string)
		}
		d.byLayer[damagedKey(layer)] = features
	}
	features[id] = reason
	d.mu.Unlock()
	switch {
	case count < loggedDamage:
		logger.Warn("a feature is served without its geometry", "layer", layer.ID, "data_source", layer.DataSource, "feature", id, "problem", reason)
	case count == loggedDamage:
		logger.Warn("more features are served without their geometries; honua environment drift counts them",
			"layer", layer.ID, "data_source", layer.DataSource)
	}
}

// Any reports whether any feature of the source is known to be damaged.
func (d *Damaged) Any() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, features := range d.byLayer {
		if len(features) > 0 {
			return true
		}
	}
	return false
}

// Repaired forgets a feature whose geometry can be shown again.
func (d *Damaged) Repaired(layer *model.Layer, id string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.byLayer[damagedKey(layer)], id)
}

// Features returns the ids of a layer's damaged features, sorted; at most keptDamaged.
func (d *Damaged) Features(layer *model.Layer) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var ids []string
	for id := range d.byLayer[damagedKey(layer)] {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// Reset forgets everything, because the data have changed.
func (d *Damaged) Reset() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.byLayer)
}

// Findings returns a warning that names a layer's damaged features, or nothing if none is known.
func (d *Damaged) Findings(layer *model.Layer) []geo.Finding {
	ids := d.Features(layer)
	if len(ids) == 0 {
		return nil
	}
	d.mu.Lock()
	reason := d.byLayer[damagedKey(layer)][ids[0]]
	d.mu.Unlock()
	return []geo.Finding{{Field: "geometryColumn", Code: geo.CodeFeature, Warning: true, Message: fmt.Sprintf(
		"%s served without a geometry, because theirs cannot be shown: %s (%s: %s)",
		countOf(len(ids)), quantity.List(ids, shownDamaged), ids[0], reason),
		Redacted: countOf(len(ids)) + " served without a geometry, because theirs cannot be shown; " + whereToLook}}
}

func countOf(n int) string {
	switch {
	case n == 1:
		return "1 feature is"
	case n >= keptDamaged:
		return fmt.Sprintf("at least %d features are", n)
	}
	return fmt.Sprintf("%d features are", n)
}
