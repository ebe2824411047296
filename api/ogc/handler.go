package ogc

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/network/origin"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Handler answers /ogc/… for the first configured environment, and /environments/{environment}/ogc/… for every
// environment that is served.
type Handler struct {
	capacity

	config         Config
	retry          string // seconds, for Retry-After
	offers         offers
	documentCaches sync.Map  // from an environment's name to its latest *documentCache
	buffers        sync.Pool // of *stream
	zippers        sync.Pool // of *gzip.Writer
	tileETags      *lru.Cache[tileIdentity, string]
	logged         atomic.Int64

	pageBytes int // the greatest size of a document from which an HTML page is made
}

// New returns a handler, or an error that wraps errConfig. Mount it at /ogc, /ogc/, /v1/ogc, /v1/ogc/ and /environments/.
func New(config Config) (*Handler, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	h := &Handler{config: config.withDefaults(), offers: newOffers(), pageBytes: maxDocumentBytes}
	h.tileETags = lru.New[tileIdentity, string](maxTileETags, maxTileETags)
	h.capacity = newCapacity(h.config)
	if h.config.Pages != nil {
		h.offers.features = append(h.offers.features, newFormat("html", typeHTML))
		h.offers.items = append(h.offers.items, newFormat("html", typeHTML))
	}
	if config.Scratch != "" {
		removeDownloads(config.Scratch)
	}
	h.retry = seconds(h.config.RetryAfter)
	return h, nil
}

// exchange is one request and its response.
type exchange struct {
	h          *Handler
	w          http.ResponseWriter
	r          *http.Request
	at         target
	base       string // URL of the landing page, without a slash at its end
	params     params
	documents  *documentCache
	view       view
	locale     locale
	collection string
	title      string // of the collection
	// skipsGeometry is the parameter skipGeometry.
	skipsGeometry bool
	pin           pinning
	// foreignVersion means that the URL names another version of the layer than this node serves.
	foreignVersion bool
	cards          []card // the layers that an HTML page describes
	status         int
	aborted        bool
	release        func() // frees the slot; nil without one
	// revalidate means that HTTP caches must revalidate the response before each reuse.
	revalidate bool
	// `again` is true if the request must be retried on the current catalog, because the layer changed before a response
	// was written. `attempt` is the number of retries so far.
	again   bool
	attempt int
}

// ServeHTTP answers one request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if admission.Client(r.Context()) == "" {
		r = r.WithContext(admission.WithClient(r.Context(), r.RemoteAddr))
	}
	if h.wantsPage(r) && !admission.IsShed(r.Context()) {
		h.servePage(w, r)
		return
	}
	if x := h.serve(w, r); x.aborted {
		// The status is sent already, so only a broken connection can tell the client that the body is incomplete.
		panic(http.ErrAbortHandler)
	}
}

// serve answers a request with JSON or a file.
func (h *Handler) serve(w http.ResponseWriter, r *http.Request) *exchange {
	begun := time.Now()
	x := &exchange{h: h, w: w, r: r}
	x.answer(r.Context())
	h.config.Observe(Observation{
		Route: x.at.route, Environment: x.at.environment, Collection: x.observedCollection(),
		Method: methodName(r.Method), Status: x.status, Aborted: x.aborted, Duration: time.Since(begun),
	})
	return x
}

// answer answers the request.
func (x *exchange) answer(ctx context.Context) {
	x.resolve(ctx, x.dispatch)
	for x.again {
		maps.DeleteFunc(x.w.Header(), func(name string, _ []string) bool { return isCatalogHeader(name) })
		*x = exchange{h: x.h, w: x.w, r: x.r, attempt: x.attempt + 1}
		x.resolve(ctx, x.dispatch)
	}
}

// isCatalogHeader reports whether a response header depends on the catalog. Such headers are removed before a request is
// retried on a newer catalog.
func isCatalogHeader(name string) bool {
	return strings.HasPrefix(name, "Honua-") || strings.HasPrefix(name, "Access-Control-") ||
		slices.Contains([]string{"Cache-Control", "Content-Language", "Etag", "Vary"}, name)
}

// resolve finds the requested resource and the catalog of its environment. It calls handle if the sender may see the
// resource, and answers by itself otherwise.
func (x *exchange) resolve(ctx context.Context, handle func(context.Context)) {
	at, found := parseTarget(strings.TrimPrefix(x.r.URL.EscapedPath(), x.h.config.Mount), x.h.config.Default())
	if !found {
		x.notFound()
		return
	}
	catalog, release, active := x.h.config.Registry.Current(at.environment)
	if instead := x.h.config.Instead; !active && instead != nil && at.isStandard() {
		if name := instead(); name != "" {
			at.environment = name
			catalog, release, active = x.h.config.Registry.Current(name)
		}
	}
	if active {
		defer release()
	} else if x.h.isUnknown(at) {
		x.notFound()
		return
	}
	x.at = at
	if !isKnownMethod(x.r.Method) {
		x.w.Header().Set("Allow", allowed)
		x.problem(http.StatusMethodNotAllowed, "This resource can be read only.")
		return
	}
	if why := x.h.config.Stale(at.environment); why != "" {
		x.w.Header().Set("Honua-Stale", headerText(why))
	}
	if removed := x.h.config.Removed; removed != nil && removed() {
		x.unavailable("This node was removed from its cluster.")
		return
	}
	if !active && at.environment == "" {
		x.unavailable("No configuration is active at this URL. If no environment is called production, set Api.DefaultEnvironment.")
		return
	}
	if !active {
		x.unavailable("No configuration is active yet.")
		return
	}
	x.answerFrom(ctx, catalog, handle)
}

func (x *exchange) notFound() {
	x.at = target{route: routeUnknown}
	x.problem(http.StatusNotFound, "There is no such resource.")
}

func (x *exchange) answerFrom(ctx context.Context, catalog *registry.Catalog, handle func(context.Context)) {
	restrictions, known := x.h.config.Restrictions(catalog.Environment(), catalog.Digest())
	if !known {
		x.unavailable("This node does not know yet which layers are private.")
		return
	}
	x.documents = x.h.documentCacheOf(catalog, restrictions)
	header := x.w.Header()
	header["Honua-Digest"] = x.documents.digest
	x.documents.cors.apply(header, x.r)
	if x.r.Method == http.MethodOptions {
		if x.at.route == routeFile {
			allowRanges(header)
		}
		header.Set("Allow", allowed)
		x.status = http.StatusNoContent
		x.w.WriteHeader(x.status)
		return
	}
	header["Vary"] = x.documents.vary
	if admission.IsShed(ctx) {
		x.busy()
		return
	}
	x.base = origin.Of(x.r).URL() + x.h.config.Mount + x.at.prefix
	params, err := parseParams(joinAppendedQuery(x.r.URL.RawQuery))
	if err != nil {
		x.problem(http.StatusBadRequest, err.Error())
		return
	}
	x.params = params
	if x.authorize() {
		x.chooseLanguage(ctx)
		handle(ctx)
	}
}

func (x *exchange) dispatch(ctx context.Context) {
	defer x.releaseSlot()
	switch x.at.route {
	case routeCollection, routeQueryables, routeSortables, routeSchema, routeFeatureSchema, routeItems, routeItem,
		routeFile, routeTilesets, routeTileset, routeTile:
		layer := x.view.layer
		x.collection = layer.Definition().ID
		x.title = titleOf(x.localized(layer.Definition()))
		switch x.at.route {
		case routeCollection:
			x.located(ctx, func() any { return x.collectionPage(layer) }, layer)
			x.collectCards(ctx, layer)
		case routeQueryables:
			x.queryables(ctx, layer)
		case routeSortables:
			x.sortables(ctx, layer)
		case routeSchema, routeFeatureSchema:
			x.schema(ctx, layer)
		case routeItems:
			x.stateEdition(layer)
			x.items(ctx, layer)
		case routeItem:
			x.stateEdition(layer)
			x.item(ctx, layer)
		case routeFile:
			x.stateEdition(layer)
			x.file(ctx, layer)
		case routeTilesets:
			x.page(x.h.offers.document, func() any { return tilesetsDocument(x.base, x.localized(layer.Definition())) })
		case routeTileset:
			x.tileset(ctx, layer)
		case routeTile:
			x.stateEdition(layer)
			x.tile(ctx, layer)
		}
	case routeCollections:
		x.collections(ctx)
	case routeLanding:
		x.sharedPage()
		x.collectFirstCards(ctx)
	default:
		x.sharedPage()
	}
}

// methodName returns "other" for unknown methods, so that clients cannot add ever new names to the metrics.
func methodName(method string) string {
	if isKnownMethod(method) {
		return method
	}
	return "other"
}

func isKnownMethod(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}
