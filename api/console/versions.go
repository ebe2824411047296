package console

import (
	"net/http"
	"slices"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// versions is one layer in a preview, and in the version with which the preview is compared. One of before and after may
// be nil.
type versions struct {
	base          base
	next          *registry.Catalog
	before, after *registry.Layer
	// finder is that of the preview.
	finder *compare.Finder
}

func (v versions) release() {
	v.base.release()
	v.next.Release()
}

// versionsOf returns the layer that a request names, if the caller may see both versions and their data sources are open.
// If it fails, it has answered with the reason. Otherwise the caller releases the result.
func (h *Handler) versionsOf(w http.ResponseWriter, r *http.Request) (v versions, ok bool) {
	found := h.previewOf(w, r, r.PathValue("deployment"))
	if found == nil {
		return v, false
	}
	v.finder = &found.finder
	v.next, _, ok = found.Current("")
	if !ok {
		fail(w, http.StatusConflict, previewEnded)
		return v, false
	}
	v.base, ok = h.baseOf(w, r, v.next.Environment())
	if !ok {
		v.next.Release()
		return v, false
	}
	id := r.PathValue("layer")
	v.before = v.base.layer(id)
	v.after, _ = v.next.Layer(id)
	withheld := slices.Concat(found.withheld, v.base.withheld)
	closed := slices.IndexFunc(withheld, func(source registry.Withheld) bool { return slices.Contains(source.Layers, id) })
	switch {
	case closed >= 0:
		fail(w, http.StatusConflict, "The data source "+withheld[closed].DataSource+" is not open for this preview.")
	case v.before == nil && v.after == nil:
		fail(w, http.StatusNotFound, "There is no layer "+quoted(id)+".")
	default:
		return v, true
	}
	v.release()
	return v, false
}

const previewEnded = "This preview has just expired: try again."

// base is the version with which a preview is compared. Its catalog is nil if there is none.
type base struct {
	catalog  *registry.Catalog
	withheld []registry.Withheld
	release  func()
}

func (b base) layer(id string) (layer *registry.Layer) {
	if b.catalog != nil {
		layer, _ = b.catalog.Layer(id)
	}
	return layer
}

// baseOf returns the deployment that the parameter against names, by the rules of its own preview, or else what the
// environment serves. If it fails, it has answered with the reason.
func (h *Handler) baseOf(w http.ResponseWriter, r *http.Request, environment string) (b base, ok bool) {
	id := r.URL.Query().Get("against")
	if id == "" {
		b.catalog, b.release, ok = h.config.Catalogs.Current(environment)
		if !ok {
			b = base{release: func() {}}
		}
		return b, true
	}
	other := h.previewOf(w, r, id)
	if other == nil {
		return b, false
	}
	b.withheld = other.withheld
	b.catalog, b.release, ok = other.Current("")
	if !ok {
		fail(w, http.StatusConflict, previewEnded)
	}
	return b, ok
}
