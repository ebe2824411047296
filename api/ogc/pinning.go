package ogc

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

const (
	// pageVersionParameter pins a request for items, and its paging links, to one edition (I31).
	pageVersionParameter = "page-version"
	// latestEdition is the value of page-version that selects the current edition.
	latestEdition = "latest"
)

// pinning says which page-version the paging links of a response carry.
type pinning struct {
	// all is the edition to put in every paging link, or empty. offsets is the page-version to put in links that page by offset,
	// because an offset is meaningless once the data change.
	all, offsets string
	// optional means that the request has no page-version. Its response starts a series of pinned pages if it has a pinned link.
	optional bool
	// linked means that the response has a link with a page-version.
	linked bool
	// plainETag is the ETag to restore if the response turns out to have no pinned link; see settlePinnedLinks.
	plainETag string
}

// pinnedLayers reports, by layer id, whether the setting Ogc.ConsistentPaging pins the layer's paging links.
func pinnedLayers(m *model.Model) map[string]bool {
	if !m.Settings.Ogc.ConsistentPaging {
		return nil
	}
	captures := make(map[string]*model.Capture, len(m.DataSources))
	for _, source := range m.DataSources {
		captures[source.ID] = source.Capture
	}
	pinned := make(map[string]bool, m.LayerCount())
	for layer := range m.Layers() {
		pinned[layer.ID] = !exemptFromConsistentPaging(layer, captures[layer.DataSource])
	}
	return pinned
}

// exemptFromConsistentPaging reports whether a layer changes so often that a slow client could never fetch all pages of one
// edition. capture is nil unless its table is captured.
func exemptFromConsistentPaging(layer *model.Layer, capture *model.Capture) bool {
	hasBounds := layer.ChangeLimits != nil && layer.ChangeLimits.Bounds != nil
	return hasBounds || (capture != nil && capture.Every > 0 && capture.Every < time.Hour)
}

// choosePinning sets x.pin from the page-version parameter. If this node cannot serve the requested page-version, it handles the
// request itself and returns false.
func (x *exchange) choosePinning(ctx context.Context, layer *registry.Layer) bool {
	asked, given := x.params.lookup(pageVersionParameter)
	edition := layer.Edition()
	enabled := edition != "" && x.editionsEnabled()
	offsets := edition
	if !enabled {
		var err error
		offsets, err = fileVersion(ctx, layer)
		if err != nil {
			x.fail(layer.Definition(), err)
			return false
		}
	}
	switch {
	case !given, asked == offsets && !enabled:
		x.pin = pinning{offsets: offsets, optional: !given}
		if enabled && x.documents.pinned[layer.Definition().ID] {
			x.pin.all = edition
		}
		if x.h.config.Upgrading() {
			x.pin = pinning{}
		}
	case asked == edition && edition != "":
		x.pin.all = edition
	case asked == latestEdition && enabled:
		x.pin.all = edition
		x.params = x.params.without(pageVersionParameter).with(pageVersionParameter, edition)
		x.revalidate = true
	case asked == latestEdition && edition == "":
		x.problem(http.StatusBadRequest, "This collection has no editions, because its data can change at any time. "+
			"For a consistent copy, download its items with f=gpkg.")
		return false
	case asked == latestEdition:
		x.problem(http.StatusBadRequest, "Pages cannot be pinned until the server's upgrade is finished. "+
			"For a consistent copy, download the items with f=gpkg.")
		return false
	default:
		if !isVersion(asked) || !x.answeredByCatchingUp(ctx, layer, asked) {
			x.outdatedCursor(layer.Definition())
		}
		return false
	}
	return true
}

// fileVersion returns the page-version for offset links when no edition id can be used: for a file in the nodes' data directory,
// and while nodes of 0.8.0 may receive the links. It returns "" unless the layer is an indexed file.
func fileVersion(ctx context.Context, layer *registry.Layer) (string, error) {
	if !layer.InMemory() {
		return "", nil
	}
	version, err := layer.Version(ctx)
	return versionOf(version, layer.Definition().Filter), err
}

// firstPageQuery returns the query string with which a reader starts again from the first page. It adds page-version=latest if
// the reader's pages were pinned, and would not be pinned without that parameter.
func (x *exchange) firstPageQuery() string {
	first := x.params.fromStart()
	layer := x.view.layer
	_, pinned := x.params.lookup(pageVersionParameter)
	_, counts := x.params.lookup("offset") // links with an offset are always pinned
	needsParameter := pinned && !counts && !x.documents.pinned[layer.Definition().ID]
	if needsParameter && layer.Edition() != "" && x.editionsEnabled() {
		first = first.with(pageVersionParameter, latestEdition)
	}
	return first.query()
}

// pinnedParams returns the parameters for a link to another page, without the cursor or offset. counts means that
// the link pages by offset.
func (x *exchange) pinnedParams(counts bool) params {
	p := x.params.fromStart()
	version := x.pin.all
	if version == "" && counts {
		version = x.pin.offsets
	}
	if version == "" {
		return p
	}
	x.pin.linked = true
	return p.with(pageVersionParameter, version)
}

// expectPinnedLinks returns the ETag for a page that may start a series of pinned pages, and makes caches revalidate that page.
// A stale copy would send a reader who starts again to the same expired link.
//
// Whether the page has a pinned link is known only after its query has run. Pages with and without one get different ETags, so
// that a conditional request can be answered with 304 without running the query.
func (x *exchange) expectPinnedLinks(etag string) string {
	mayPin := x.pin.all != "" || x.pin.offsets != ""
	if !x.pin.optional || !mayPin || x.clientHas(etag) {
		return etag
	}
	x.pin.plainETag = etag
	x.revalidate = true
	return strings.TrimSuffix(etag, `"`) + `-pinned"`
}

// settlePinnedLinks undoes expectPinnedLinks if the page has no pinned link after all.
func (x *exchange) settlePinnedLinks() {
	if x.pin.plainETag == "" || x.pin.linked {
		return
	}
	header := x.w.Header()
	header["Etag"] = []string{x.pin.plainETag}
	if !x.view.personal {
		delete(header, "Cache-Control")
	}
	x.revalidate = false
	x.setCacheControl()
}
