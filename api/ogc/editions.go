package ogc

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

const (
	editionHeader = "Honua-Edition"

	// catchUpTime is how long a request waits for this node to serve the edition that the cluster has published.
	catchUpTime = time.Second
	catchUpPoll = 10 * time.Millisecond
	// maxAttempts limits the catalogs from which one request is tried, if its layer keeps changing.
	maxAttempts = 3
)

// editionsEnabled reports whether every node of the cluster knows editions. The setting proves that, because it needs the
// new dialect; a node that has just restarted may not have the state that says so yet.
func (x *exchange) editionsEnabled() bool {
	if x.h.config.Upgrading() {
		return false
	}
	return x.documents.catalog.Model().Settings.Ogc.ConsistentPaging || !x.h.config.BeforeEditions()
}

// stateEdition names the edition of a response with features, if the layer has one.
func (x *exchange) stateEdition(layer *registry.Layer) {
	if id := layer.Edition(); id != "" {
		x.w.Header()[editionHeader] = []string{id}
		x.documents.cors.exposeEdition(x.w.Header(), x.at.route == routeFile)
	}
}

// servedLayer returns a layer as this node serves it now, or nil. The caller calls release.
func (h *Handler) servedLayer(environment, id string) (layer *registry.Layer, release func()) {
	catalog, release, active := h.config.Registry.Current(environment)
	if !active {
		return nil, func() {}
	}
	layer, _ = catalog.Layer(id)
	return layer, release
}

// servesOtherEdition reports whether the edition of the request's layer has ended on this node since the request began.
func (x *exchange) servesOtherEdition(layer *registry.Layer) bool {
	now, release := x.h.servedLayer(x.at.environment, layer.Definition().ID)
	defer release()
	return now == nil || now.Edition() != layer.Edition()
}

// answeredByCatchingUp handles a request for another edition than the layer's, which a node that is ahead may have linked to.
// wanted is empty if the request does not say which. It returns false if the request has to be refused.
//
// Only a node that knows that it is behind answers 503. Otherwise an invented id would make a proxy avoid it.
func (x *exchange) answeredByCatchingUp(ctx context.Context, layer *registry.Layer, wanted string) bool {
	published := x.h.config.PublishedEdition(ctx, x.at.environment, layer.Definition().ID)
	isWanted := published != "" && (wanted == "" || wanted == published)
	behind := isWanted && published != layer.Edition()
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	for !x.servesOtherEdition(layer) {
		if !behind {
			return false
		}
		if !clock.Sleep(ctx, catchUpPoll) {
			x.unavailable("This node does not serve the current edition of the collection yet.")
			return true
		}
	}
	x.answerAgain()
	return true
}

// answerAgain has the request answered from the catalog that is served now, which also checks its access again.
func (x *exchange) answerAgain() {
	if x.attempt+1 == maxAttempts {
		x.unavailable("The collection is changing. Try again in a moment.")
		return
	}
	x.again = true
}
