package registry

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Altered remembers the properties whose values features cannot show as they are stored, such as a text that is not in
// UTF-8. The zero value is ready for use.
type Altered struct {
	mu      sync.Mutex
	byLayer map[string]map[string]alteration // by table and geometry column, then by property
}

// alteration is the first value of a property that is shown in another way, or not at all.
type alteration struct{ feature, reason string }

// Note records that a property of a feature is not shown as it is stored, and logs the first such feature of each property.
func (a *Altered) Note(logger *slog.Logger, layer *model.Layer, id, property, reason string) {
	a.mu.Lock()
	properties := a.byLayer[damagedKey(layer)]
	_, known := properties[property]
	if !known {
		if properties == nil {
			properties = make(map[string]alteration)
			if a.byLayer == nil {
				a.byLayer = make(map[string]map[string]alteration)
			}
			a.byLayer[damagedKey(layer)] = properties
		}
		properties[property] = alteration{id, reason}
	}
	a.mu.Unlock()
	if !known {
		logger.Warn("a property has values that are not shown as they are stored",
			"layer", layer.ID, "data_source", layer.DataSource, "property", property, "feature", id, "problem", reason)
	}
}

// Reset forgets everything, because the data have changed.
func (a *Altered) Reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	clear(a.byLayer)
}

// Findings returns a warning for each property of a layer that is known to have such values.
func (a *Altered) Findings(layer *model.Layer) []geo.Finding {
	a.mu.Lock()
	defer a.mu.Unlock()
	properties := a.byLayer[damagedKey(layer)]
	var findings []geo.Finding
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		found := properties[name]
		findings = append(findings, geo.Finding{Field: "properties", Code: geo.CodeFeature, Warning: true, Message: fmt.Sprintf(
			"property %q has values that are not shown as they are stored, first in feature %s: %s", name, found.feature, found.reason),
			Redacted: fmt.Sprintf("property %q has values that are not shown as they are stored; %s", name, whereToLook)})
	}
	return findings
}
