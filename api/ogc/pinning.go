package ogc

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// pageVersionParameter is the query parameter that ties a request for items, and the paging links in its response, to
	// one edition of the layer (I31).
	pageVersionParameter = "page-version"
	// latestEdition is the value of page-version that selects the current edition.
	latestEdition = "latest"
)

// pinning says which page-version parameter the paging links of a response carry. A link with that parameter is "pinned":
// it works only as long as the layer's data stay the same.
type pinning struct {
	// `all` is the page-version for every paging link. If `all` is empty, only links with an offset parameter are
	// pinned, and their page-version is `offsets`. Such links need pinning because the same offset selects different
	// features once the data change.
	all, offsets string
	// `optional` is true if the client did not ask for pinning with page-version. The links may be pinned anyway.
	optional bool
	// `linked` is true once a pinned link has been added to the response.
	linked bool
	// plainETag is the ETag to restore if the response turns out to have no pinned link; see settlePinnedLinks.
	plainETag string
}

// pinnedLayers reports, by layer id, whether the setting Ogc.ConsistentPaging pins the layer's paging links.
func pinnedLayers(m *model.Model) map[string]bool {
	if !m.Settings.Ogc.PinsPages() {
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

// exemptFromConsistentPaging reports whether a layer changes so often that a slow client could never fetch all pages of
// one edition. That is assumed in two cases: the layer is captured more than once an hour, or it sets
// changeLimits.bounds, a setting for layers whose features often come and go. `capture` is nil unless the layer's table
// is captured.
func exemptFromConsistentPaging(layer *model.Layer, capture *model.Capture) bool {
	hasBounds := layer.ChangeLimits != nil && layer.ChangeLimits.Bounds != nil
	return hasBounds || (capture != nil && capture.Every > 0 && capture.Every < time.Hour)
}

// choosePinning sets x.pin from the page-version parameter. It returns false if this node cannot serve the requested
// page-version. It has then already sent an error response or marked the request for a retry.
func (x *exchange) choosePinning(ctx context.Context, layer *registry.Layer) bool {
	asked, given := x.params.lookup(pageVersionParameter)
	edition := layer.Edition()
	hasEditions := edition != ""
	offsets := edition
	if !hasEditions {
		var err error
		offsets, err = fileVersion(ctx, layer)
		if err != nil {
			x.fail(layer.Definition(), err)
			return false
		}
	}
	switch {
	case !given, asked == offsets && !hasEditions:
		x.pin = pinning{offsets: offsets, optional: !given}
		if hasEditions && x.documents.pinned[layer.Definition().ID] {
			x.pin.all = edition
		}
	case asked == edition && hasEditions:
		x.pin.all = edition
	case asked == latestEdition && hasEditions:
		x.pin.all = edition
		x.params = x.params.without(pageVersionParameter).with(pageVersionParameter, edition)
		x.revalidate = true
	case asked == latestEdition:
		x.problem(http.StatusBadRequest, "This collection has no editions, because its data can change at any time. "+
			"For a consistent copy, download its items with f=gpkg.")
		return false
	default:
		if !isVersion(asked) || !x.answeredByCatchingUp(ctx, layer, asked) {
			x.outdatedCursor(layer.Definition())
		}
		return false
	}
	return true
}

// fileVersion returns a hash of the layer's file and filter, or "" if the layer does not read a file that the node
// indexes (see registry.Layer.InMemory).
//
// Links that page by offset use this hash as their page-version when they cannot use an edition id. That happens if the
// file is stored on the nodes instead of in Git, and so has no editions.
func fileVersion(ctx context.Context, layer *registry.Layer) (string, error) {
	if !layer.InMemory() {
		return "", nil
	}
	version, err := layer.Version(ctx)
	return versionOf(version, layer.Definition().Filter), err
}

// firstPageQuery returns the query string with which a client starts again from the first page. If the request has a
// page-version, the new pages should be pinned too. The query then has page-version=latest, unless the new paging links
// would be pinned even without it.
func (x *exchange) firstPageQuery() string {
	first := x.params.fromStart()
	layer := x.view.layer
	_, pinned := x.params.lookup(pageVersionParameter)
	_, counts := x.params.lookup("offset") // links with an offset are always pinned
	needsParameter := pinned && !counts && !x.documents.pinned[layer.Definition().ID]
	if needsParameter && layer.Edition() != "" {
		first = first.with(pageVersionParameter, latestEdition)
	}
	return first.query()
}

// pinnedParams returns the parameters for a link to another page, without the cursor or offset. `counts` is true if the
// link pages by offset.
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

// expectPinnedLinks handles caching for a request that has no page-version, but whose response may have pinned links. It
// returns the ETag to use, and makes caches revalidate the response. Without revalidation, a client that starts again
// after a pinned link has expired could get the first page from a cache, with the same expired link.
//
// Whether the page really has a pinned link is known only after its query has run, but a 304 should not need the query.
// So the ETag records the answer: it has the suffix -pinned if the page has a pinned link. If-None-Match then shows which
// kind of page the client has.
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
