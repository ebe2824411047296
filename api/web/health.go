package web

import (
	"encoding/json"
	"net/http"
	"sync/atomic"
	"time"
)

// status is the result of a check. Later values are worse.
type status int

const (
	healthy status = iota
	degraded
	unhealthy
)

// String returns the spelling of the health documents.
func (s status) String() string { return [...]string{"Healthy", "Degraded", "Unhealthy"}[s] }

// MarshalText writes the spelling of the health documents.
func (s status) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// Health answers the health endpoints of one node.
type Health struct {
	node Node
	// member is Config.Member, which New sets. It may be nil.
	member clusterMember
	// now measures durations. clusterTime is Config.ClusterTime, for what is compared with a replicated time.
	now, clusterTime func() time.Time
	last             atomic.Pointer[staleCache]
	// started is when the process began.
	started time.Time
	// created is when the node had loaded its state, and began to probe its peers.
	created   time.Time
	overtaken lagTimer
	// wasReady is the result of the previous ordinary readiness check.
	wasReady atomic.Bool
	// stopping means that the process is being stopped.
	stopping atomic.Bool
	// terse leaves out the reasons that only people with a role in an environment may read.
	terse bool
}

// Drain makes the node answer that it is not ready, so that load balancers send
// it no new requests.
func (h *Health) Drain() { h.stopping.Store(true) }

// NewHealth makes the health of a node; now is the node's clock, nil for time.Now.
func NewHealth(node Node, now func() time.Time) *Health {
	if now == nil {
		now = time.Now
	}
	return &Health{node: node, now: now, clusterTime: now, started: now(), created: now()}
}

// Since sets when the process began, if that was earlier than the health.
func (h *Health) Since(started time.Time) { h.started = started }

// Inherit takes over the readiness of a Health that this one replaces in the same process, so that the node keeps its readers.
func (h *Health) Inherit(previous *Health) { h.wasReady.Store(previous.Ready()) }

// HideReasons keeps who paused an environment and why, and the text of a failed poll, out of the health documents, which
// need no credentials. Call it before the first request.
func (h *Health) HideReasons() { h.terse = true }

// staleFor is how long Stale remembers its answer, because every request for
// features asks for it.
const staleFor = 200 * time.Millisecond

// staleCache is the remembered answer of Stale.
type staleCache struct {
	at    time.Time
	codes map[string]string
}

// Stale returns the reasons why the layers of an environment may be out of
// date, as the value of staleHeader. It is empty if there are none.
func (h *Health) Stale(environment string) string {
	now := h.now()
	g := h.last.Load()
	if g == nil || now.Sub(g.at) > staleFor || now.Before(g.at) {
		v := look(h.node)
		clusterTime := h.clusterTime()
		g = &staleCache{at: now, codes: make(map[string]string, len(v.environments))}
		for _, e := range v.environments {
			g.codes[e.name] = staleCodes(v.stale(e, clusterTime))
		}
		h.last.Store(g)
	}
	return g.codes[environment]
}

// answer writes a health document.
func answer(w http.ResponseWriter, code int, document any) {
	body, err := json.Marshal(document)
	if err != nil {
		code = http.StatusInternalServerError
		body = []byte(`{"status":"Unhealthy"}`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(code)
	// This fails only if the client has gone away.
	_, _ = w.Write(append(body, '\n'))
}

func codeOf(s status) int {
	if s == unhealthy {
		return http.StatusServiceUnavailable
	}
	return http.StatusOK
}
