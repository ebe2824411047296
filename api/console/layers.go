package console

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Catalogs gives access to the catalogs of all environments; *registry.Registry implements it.
type Catalogs interface {
	Environments() []string
	Current(environment string) (current *registry.Catalog, release func(), ok bool)
}

// layersAtOnce is the greatest number of layers in one response.
const layersAtOnce = 200

// listedLayer is a layer that is served.
type listedLayer struct {
	Environment string `json:"environment"`
	ID          string `json:"id"`
	Title       string `json:"title"`
	Description string `json:"description,omitempty"`
	Private     bool   `json:"private,omitempty"`
	// Updated is when a deployment, a rollback or a capture last changed the layer. It is zero if that is not known.
	Updated time.Time `json:"updated,omitzero"`
	// Live means that the data are outside the repository and not captured, so they can change after Updated.
	Live bool `json:"live,omitempty"`
}

// layers lists the layers that a person may see. The query can select an environment, and layers that contain a text.
func (h *Handler) layers(w http.ResponseWriter, r *http.Request) {
	identity, err := h.config.Identify(r.Context(), h.caller(r))
	if err != nil {
		fail(w, http.StatusUnauthorized, err.Error())
		return
	}
	query := r.URL.Query()
	skip, _ := strconv.Atoi(query.Get("offset")) // a value that is not a number counts as 0
	wanted := strings.ToLower(query.Get("find"))
	only := query.Get("environment")
	found := []listedLayer{}
	total := 0
	for _, environment := range productionFirst(h.config.Catalogs.Environments()) {
		if (only != "" && environment != only) || identity.RoleIn(environment) < admin.Viewer {
			continue
		}
		current, release, ok := h.config.Catalogs.Current(environment)
		if !ok {
			continue
		}
		private := h.privateLayers(current)
		for _, layer := range current.Layers() {
			d := layer.Definition()
			if !mentions(d, wanted) {
				continue
			}
			total++
			if total > skip && len(found) < layersAtOnce {
				found = append(found, listedLayer{
					Environment: environment, ID: d.ID, Title: d.Title, Description: d.Description, Private: private(d),
					Updated: layer.Updated(), Live: !layer.Committed(),
				})
			}
		}
		release()
	}
	answer(w, http.StatusOK, map[string]any{"layers": found, "total": total})
}

// privateLayers returns a function that reports whether a layer of a catalog is served privately.
func (h *Handler) privateLayers(current *registry.Catalog) func(*model.Layer) bool {
	var kept map[string]string
	if h.config.Restrictions != nil {
		restrictions, _ := h.config.Restrictions(current.Environment(), current.Digest())
		kept = current.Model().KeptPrivate(restrictions)
	}
	return func(layer *model.Layer) bool { return layer.Private || kept[layer.ID] != "" }
}

// productionFirst moves the environments whose names begin with "prod" to the front, as the pages of the console do.
func productionFirst(names []string) []string {
	other := func(name string) int {
		if strings.HasPrefix(strings.ToLower(name), "prod") {
			return 0
		}
		return 1
	}
	return slices.SortedStableFunc(slices.Values(names), func(a, b string) int { return other(a) - other(b) })
}

// mentions reports whether the id, title or description of a layer contains a text. wanted must be in lower case.
func mentions(d *model.Layer, wanted string) bool {
	return wanted == "" || slices.ContainsFunc([]string{d.ID, d.Title, d.Description}, func(text string) bool {
		return strings.Contains(strings.ToLower(text), wanted)
	})
}
