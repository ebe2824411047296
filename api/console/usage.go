package console

import (
	"cmp"
	"net/http"
	"net/url"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/ogc"
	"github.com/honua-io/honua-gitops/internal/network/origin"
)

// serveClientExamples answers with instructions for reading a layer from GIS clients. The layer's public page shows the same.
func (h *Handler) serveClientExamples(w http.ResponseWriter, r *http.Request) {
	identity, err := h.config.Identify(r.Context(), h.caller(r))
	if err != nil {
		fail(w, http.StatusUnauthorized, err.Error())
		return
	}
	environment := r.URL.Query().Get("environment")
	layer := r.URL.Query().Get("layer")
	if identity.RoleIn(environment) < admin.Viewer {
		fail(w, http.StatusForbidden, "You may not see this environment.")
		return
	}
	current, release, ok := h.config.Catalogs.Current(environment)
	if !ok {
		fail(w, http.StatusNotFound, "The environment serves nothing.")
		return
	}
	defer release()
	served, known := current.Layer(layer)
	if !known {
		fail(w, http.StatusNotFound, "The environment has no such layer.")
		return
	}
	usages := ogc.Usages
	private := h.privateLayers(current)(served.Definition())
	if private {
		usages = ogc.PrivateUsages
	}
	base := cmp.Or(h.config.LayersURL, origin.Of(r).URL())
	answer(w, http.StatusOK, map[string]any{
		"private":   private,
		"usages":    usages(base+"/environments/"+url.PathEscape(environment)+"/ogc", layer),
		"webClosed": !current.Model().Settings.Cors.Enabled,
	})
}
