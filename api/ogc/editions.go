package ogc

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	editionHeader = "Honua-Edition"

	// catchUpTime is how long a request waits for this node to serve the edition that the cluster has published.
	catchUpTime = time.Second
	catchUpPoll = 10 * time.Millisecond
	// maxAttempts is the maximum number of attempts to answer one request. A request is retried if its layer changes
	// before the response is written.
	maxAttempts = 3
)

// stateEdition sets the Honua-Edition header on a response with features, if the layer has an edition.
func (x *exchange) stateEdition(layer *registry.Layer) {
	if id := layer.Edition(); id != "" {
		x.w.Header()[editionHeader] = []string{id}
		x.documents.cors.exposeEdition(x.w.Header(), x.at.route == routeFile)
	}
}

// servedLayer returns a layer as this node serves it now, or nil. The caller must call `release`.
func (h *Handler) servedLayer(environment, id string) (layer *registry.Layer, release func()) {
	catalog, release, active := h.config.Registry.Current(environment)
	if !active {
		return nil, func() {}
	}
	layer, _ = catalog.Layer(id)
	return layer, release
}

// awaitLayer reports whether this node has removed the layer since the request began, or serves one for which `differs`
// is true. If `wait` is true, it waits up to catchUpTime for that.
func (x *exchange) awaitLayer(ctx context.Context, layer *registry.Layer, wait bool, differs func(*registry.Layer) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	for {
		now, release := x.h.servedLayer(x.at.environment, layer.Definition().ID)
		changed := now == nil || differs(now)
		release()
		if changed || !wait || !clock.Sleep(ctx, catchUpPoll) {
			return changed
		}
	}
}

func (x *exchange) stillBehind() {
	x.unavailable("This node does not serve the current edition of the collection yet.")
}

// answeredByCatchingUp handles a request whose URL names an edition or file checksum that this node does not serve. The
// client may have got the URL from a node that is ahead of this one, so the method waits briefly for this node to catch
// up, and then marks the request for a retry. `wanted` is the edition id in the URL, or empty if the URL has a checksum
// instead. The result is false if catching up would not help, and the caller must then refuse the request.
//
// If the wait times out, the response is 503. A proxy may treat a node that answers 503 as unhealthy, so a client must
// not be able to provoke a 503 with a made-up edition id. The method therefore waits only if this node is known to be
// behind.
func (x *exchange) answeredByCatchingUp(ctx context.Context, layer *registry.Layer, wanted string) bool {
	published := x.h.config.PublishedEdition(ctx, x.at.environment, layer.Definition().ID)
	isWanted := published != "" && (wanted == "" || wanted == published)
	behind := isWanted && published != layer.Edition()
	changed := x.awaitLayer(ctx, layer, behind, func(now *registry.Layer) bool { return now.Edition() != layer.Edition() })
	switch {
	case changed:
		x.answerAgain()
	case behind:
		x.stillBehind()
	}
	return changed || behind
}

// answerAgain makes the handler retry the request on the current catalog, which also repeats the access check.
func (x *exchange) answerAgain() {
	if x.attempt+1 == maxAttempts {
		x.unavailable("The collection is changing. Try again in a moment.")
		return
	}
	x.again = true
}
