package ogc

import (
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// pageEdition is what a layer's page says about its edition. It is zero for a layer without editions.
type pageEdition struct {
	ID, Citation string
	// resumable maps the link to each file to the URL for its download button.
	resumable map[string]string
}

func (x *exchange) pageEdition(layer *registry.Layer) pageEdition {
	if layer.Edition() == "" {
		return pageEdition{}
	}
	edition := pageEdition{ID: layer.Edition(), Citation: x.citation(layer), resumable: map[string]string{}}
	for _, f := range downloadsOf(routeFile) {
		edition.resumable[x.resumableURL(layer, f, false)] = x.resumableURL(layer, f, true)
	}
	return edition
}

// citation returns a reference to the layer's edition, with its source, title, date, licence and URL.
func (x *exchange) citation(layer *registry.Layer) string {
	definition := x.localized(layer.Definition())
	edition := "Edition " + layer.Edition()
	if updated := updatedOf(layer); !updated.IsZero() {
		edition += ", " + updated.UTC().Format(time.DateOnly)
	}
	parts := []string{definition.Terms.Attribution, titleOf(definition), edition, definition.Terms.License.Name}
	var text strings.Builder
	for _, part := range slices.DeleteFunc(parts, func(part string) bool { return part == "" }) {
		text.WriteString(strings.TrimSuffix(part, ".") + ". ")
	}
	return text.String() + collectionURL(x.base, definition.ID)
}
