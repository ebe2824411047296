package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/api/ogc"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// changesWithin limits the time of one comparison.
const changesWithin = 20 * time.Second

// changes answers which features of a layer a deployment changes in a part of the map, as GeoJSON. The rules of the preview
// say who may see it, and which data sources are open.
func (h *Handler) changes(w http.ResponseWriter, r *http.Request) {
	found := h.previewOf(w, r)
	if found == nil {
		return
	}
	var box *registry.BBox
	if text := r.URL.Query().Get("bbox"); text != "" {
		var err error
		if box, err = ogc.ParseBBox(text); err != nil {
			fail(w, http.StatusBadRequest, err.Error())
			return
		}
	}
	next, release, ok := found.Current("")
	if !ok {
		fail(w, http.StatusConflict, "This preview has just ended: try again.")
		return
	}
	defer release()
	id := r.PathValue("layer")
	for _, closed := range found.withheld {
		if slices.Contains(closed.Layers, id) {
			fail(w, http.StatusConflict, "The data source "+closed.DataSource+" is not open for this preview.")
			return
		}
	}
	after, _ := next.Layer(id)
	var before *registry.Layer
	if current, release, ok := h.config.Catalogs.Current(next.Environment()); ok {
		defer release()
		before, _ = current.Layer(id)
	}
	if before == nil && after == nil {
		fail(w, http.StatusNotFound, "There is no layer "+quoted(id)+".")
		return
	}
	maxFeatures := compare.InFile
	if needed := readingOf(before, after); needed != nil {
		maxFeatures = needed.Most
	}
	ctx, cancel := context.WithTimeout(r.Context(), changesWithin)
	defer cancel()
	differences, err := compare.Layers(ctx, before, after, box, maxFeatures)
	switch {
	case errors.Is(err, compare.ErrMany):
		answer(w, http.StatusOK, collection{Type: "FeatureCollection", Features: []json.RawMessage{}, Note: "There are too many features here to compare: zoom in."})
	case errors.Is(err, compare.ErrIDs):
		fail(w, http.StatusUnprocessableEntity, "The differences cannot be shown: "+err.Error()+".")
	case r.Context().Err() != nil: // nobody waits any more
	case ctx.Err() != nil:
		fail(w, http.StatusServiceUnavailable, "The comparison takes too long: zoom in.")
	case err != nil:
		h.config.Logger.WarnContext(ctx, "the features of a layer cannot be compared", "layer", id, "error", err)
		fail(w, http.StatusServiceUnavailable, "The features cannot be read at the moment.")
	default:
		answer(w, http.StatusOK, collectionOf(differences))
	}
}

// reading is what a comparison reads from databases and other tables.
type reading struct {
	// From has the places from which the features come, each once.
	From []string `json:"from"`
	// Most is the largest number of features that are read on each side.
	Most int `json:"most"`
}

// readingOf returns what a comparison of two layers reads, or nil if all features are in memory. Either layer may be nil.
func readingOf(before, after *registry.Layer) *reading {
	var from []string
	for _, layer := range []*registry.Layer{before, after} {
		if layer != nil && !layer.InMemory() && !slices.Contains(from, layer.Origin()) {
			from = append(from, layer.Origin())
		}
	}
	if from == nil {
		return nil
	}
	return &reading{From: from, Most: compare.InDatabase}
}

// collection is a FeatureCollection of features that change.
type collection struct {
	Type     string            `json:"type"`
	Features []json.RawMessage `json:"features"`
	// Numbers says of each kind of change how many features there are. If there are too many for one answer, Features has some of
	// each kind and in each place.
	Numbers map[string]int `json:"numbers,omitempty"`
	// Note says why there are none, although some may change.
	Note string `json:"note,omitempty"`
}

func collectionOf(differences compare.Differences) collection {
	c := collection{Type: "FeatureCollection", Features: make([]json.RawMessage, 0, len(differences.Features)), Numbers: differences.Numbers}
	for _, d := range differences.Features {
		feature := append(bytes.TrimSuffix(bytes.TrimSpace(d.Feature), []byte("}")), `,"change":"`+d.Change+`"`...)
		if d.Before != nil {
			feature = append(append(feature, `,"before":`...), d.Before...)
		}
		c.Features = append(c.Features, append(feature, '}'))
	}
	return c
}
