package ogc

import (
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// These limits bound the rendered documents that are kept for one catalog. Each document contains the base URL of its
// request, so a client that keeps asking with new host names could otherwise fill the memory. There is room for two
// lists of 10,000 collections.
const (
	maxPages     = 1024
	maxPageBytes = 64 << 20
	// pageShare limits how often a document is rendered again because a layer's extent changes: it is kept for at least
	// pageShare times as long as its rendering took.
	pageShare = 20
)

// varyByFormat lists the content negotiation headers. The Vary header of every resource that has several representations
// begins with them.
const varyByFormat = "Accept, Accept-Encoding"

// documentCache holds the headers and rendered documents that are made once for a catalog.
type documentCache struct {
	catalog   *registry.Catalog
	digest    []string // header values, shared by all responses
	vary      []string
	control   []string // Cache-Control of successful responses; nil for none
	cors      cors
	languages languages
	pinned    map[string]bool // by layer id: whether all the layer's paging links name its edition
	pages     *lru.Cache[pageKey, *page]

	privacy
	varyByReader []string
}

// pageKey names a rendered document; collection is empty for documents that belong to no single collection.
type pageKey struct {
	base, route, collection string
	audience                string // the services whose private layers it has
	login                   bool
	language                string
	// forPage sets apart the documents of HTML pages, which may be offered in more languages.
	forPage bool
	// `files` is true if the document links to the GeoPackage and GeoParquet files of a layer's edition.
	files bool
}

// documentCacheOf returns the cache of a catalog and keeps it as the latest of the environment. A request that began before an
// activation may put back the earlier cache for a moment; that only costs another rendering.
func (h *Handler) documentCacheOf(c *registry.Catalog, restrictions []string) *documentCache {
	if kept, ok := h.documentCaches.Load(c.Environment()); ok {
		if e, ok := kept.(*documentCache); ok && e.catalog == c && e.madeWith(restrictions) {
			return e
		}
	}
	settings := c.Model().Settings
	e := &documentCache{
		catalog: c, digest: []string{c.Digest()}, vary: []string{varyByFormat}, pinned: pinnedLayers(c.Model()),
		control: cacheControl(settings.ResponseCaching), cors: newCORS(settings.Cors), pages: lru.New[pageKey, *page](maxPages, maxPageBytes),
	}
	if h.config.LoopbackOrigins {
		e.cors = loopbackCORS(settings.Cors)
	}
	if h.config.Preauthorized {
		// a commit that nobody has approved must not decide who gets its data
		e.control = []string{"no-store"}
		e.cors = cors{}
	} else {
		e.privacy = newPrivacy(c, restrictions)
	}
	e.languages = newLanguages(c, e.private)
	if len(e.private) > 0 || e.whole {
		e.cors.allowAuthorization()
	}
	if e.cors.varies() {
		e.vary = []string{varyByFormat + ", Origin"}
	}
	e.varyByReader = []string{e.vary[0] + ", Authorization, Cookie"}
	h.documentCaches.Store(c.Environment(), e)
	return e
}

func cacheControl(s model.CacheSettings) []string {
	if !s.Enabled {
		return nil
	}
	scope := "private"
	if s.Public {
		scope = "public"
	}
	return []string{fmt.Sprintf("%s, max-age=%d", scope, int(s.MaxAge/time.Second))}
}

// page returns the kept document if it has the given version or was rendered a short time ago (see pageShare).
// Otherwise it renders the document and keeps it.
func (e *documentCache) page(key pageKey, version uint64, render func() (*page, error)) (*page, error) {
	kept, _ := e.pages.Get(key)
	begun := time.Now()
	if kept != nil && (kept.version == version || begun.Before(kept.until)) {
		return kept, nil
	}
	// Several requests may render the same document at once; the last one is kept.
	rendered, err := render()
	if err != nil {
		return nil, err
	}
	now := time.Now()
	rendered.version = version
	rendered.until = now.Add(pageShare * now.Sub(begun))
	e.pages.Add(key, rendered, rendered.size()+len(key.base))
	return rendered, nil
}
