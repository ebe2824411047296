package console

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/api/ogc"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// changesWithin limits the time of one comparison.
const changesWithin = 20 * time.Second

// changes answers which features of a layer a deployment changes in a part of the map, as GeoJSON. The rules of the preview
// say who may see it, and which data sources are open.
func (h *Handler) changes(w http.ResponseWriter, r *http.Request) {
	v, ok := h.versionsOf(w, r)
	if !ok {
		return
	}
	defer v.release()
	var box *geo.BBox
	if text := r.URL.Query().Get("bbox"); text != "" {
		var err error
		box, err = ogc.ParseBBox(text)
		if err != nil {
			fail(w, http.StatusBadRequest, err.Error())
			return
		}
	}
	options := compare.Options{Box: box, Limit: compare.InIndex, Edited: r.URL.Query().Get("edited") == "true", Column: r.URL.Query().Get("column")}
	options.Sign = r.URL.Query().Get("sign")
	if needed := comparisonSourcesOf(v.before, v.after); needed != nil {
		options.Limit = needed.Most
	}
	ctx, cancel := context.WithTimeout(r.Context(), changesWithin)
	defer cancel()
	differences, err := h.compare(ctx, v, options)
	switch {
	case errors.Is(err, compare.ErrMany):
		answer(w, http.StatusOK, collection{Type: "FeatureCollection", Features: []json.RawMessage{}, Note: "There are too many features here to compare: zoom in."})
	case r.Context().Err() != nil: // nobody waits any more
	case ctx.Err() != nil:
		fail(w, http.StatusServiceUnavailable, "The comparison takes too long: zoom in.")
	case err != nil:
		h.config.Logger.WarnContext(ctx, "the features of a layer cannot be compared", "layer", r.PathValue("layer"), "error", err)
		fail(w, http.StatusServiceUnavailable, "The features cannot be read at the moment.")
	default:
		answer(w, http.StatusOK, collectionOf(differences))
	}
}

// compare runs one comparison at a time, because each may need much memory, and a finder belongs to one goroutine.
func (h *Handler) compare(ctx context.Context, v versions, options compare.Options) (compare.Differences, error) {
	select {
	case h.comparing <- struct{}{}:
		defer func() { <-h.comparing }()
		return v.finder.Find(ctx, v.before, v.after, options)
	case <-ctx.Done():
		return compare.Differences{}, ctx.Err()
	}
}

// comparisonSources is what a comparison reads from databases and other tables.
type comparisonSources struct {
	// From has the places from which the features come, each once.
	From []string `json:"from"`
	// Most is the largest number of features that are read on each side.
	Most int `json:"most"`
}

// comparisonSourcesOf returns what a comparison of two layers reads, or nil if all features are in memory. Either
// layer may be nil.
func comparisonSourcesOf(before, after *registry.Layer) *comparisonSources {
	var from []string
	for _, layer := range []*registry.Layer{before, after} {
		if layer != nil && !layer.InMemory() && !slices.Contains(from, layer.Origin()) {
			from = append(from, layer.Origin())
		}
	}
	if from == nil {
		return nil
	}
	return &comparisonSources{From: from, Most: compare.InDatabase}
}

// collection is a FeatureCollection of features that change.
type collection struct {
	Type     string            `json:"type"`
	Features []json.RawMessage `json:"features"`
	// Numbers says of each kind of change how many features there are. If there are too many for one answer, Features has some of
	// each kind and in each place.
	Numbers map[string]int `json:"numbers,omitempty"`
	// Columns, Rewritten and NameColumn are those of compare.Differences.
	Columns    map[string]int `json:"columns,omitempty"`
	Rewritten  []string       `json:"rewritten,omitempty"`
	NameColumn string         `json:"nameColumn,omitempty"`
	// Note says why there are none, although some may change.
	Note string `json:"note,omitempty"`
}

func collectionOf(differences compare.Differences) collection {
	c := collection{
		Type: "FeatureCollection", Features: make([]json.RawMessage, 0, len(differences.Features)), Numbers: differences.Numbers,
		Columns: differences.Columns, Rewritten: differences.Rewritten, NameColumn: differences.NameColumn,
	}
	for _, d := range differences.Features {
		c.Features = append(c.Features, d.GeoJSON())
	}
	return c
}
