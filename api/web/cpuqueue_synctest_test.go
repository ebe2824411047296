package web

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// I33. A CPU queue without turns stands for a node that is overloaded.
func TestOverloadedNodeRefusesOnlyReaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stats admission.Stats
		handler := queued(admission.NewCPUQueue(0, 0, &stats), http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), Config{}.busyRoutes())
		get := func(path string) *httptest.ResponseRecorder {
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
			return response
		}
		for _, path := range []string{"/health/ready", "/health/live", "/metrics", "/webhooks/git", "/ui/api/rollback"} {
			if code := get(path).Code; code != http.StatusOK {
				t.Errorf("%s: %d", path, code)
			}
		}
		readers := []string{"/", "/ogc/collections/health/items", "/environments/a/ogc", "/ui/static/page.js", "/nothing"}
		for _, path := range readers {
			if response := get(path); response.Code != http.StatusServiceUnavailable || response.Header().Get("Retry-After") == "" {
				t.Errorf("%s: %d with %v", path, response.Code, response.Header())
			}
		}
		if refused := stats.Refused.Load(); refused != int64(len(readers)) {
			t.Errorf("%d refusals were counted", refused)
		}
	})
}

// I33. The handshake may be that of a health check.
func TestHandshakeWaitsForATurnButIsNeverRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stats admission.Stats
		errReached := errors.New("the handshake has reached the node's own configuration")
		config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return nil, errReached }}
		client, server := net.Pipe()
		defer client.Close()
		go func() { _ = tls.Client(client, &tls.Config{ServerName: "node1"}).HandshakeContext(t.Context()) }()
		err := tls.Server(server, queuedTLS(admission.NewCPUQueue(0, 0, &stats), config)).HandshakeContext(t.Context())
		if waited := stats.WaitedMicroseconds.Load(); !errors.Is(err, errReached) || waited == 0 {
			t.Errorf("after %d µs in the queue: %v", waited, err)
		}
	})
}

// I33. The CPU queue's only long turn is the one that it reserves for quiet tables, so a table that counts as busy has to wait.
func TestFinishedRequestsDoNotMakeATableBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stats admission.Stats
		readRows := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { admission.PaceLong(r.Context()) })
		handler := queued(admission.NewCPUQueue(1, 0, &stats), readRows, Config{}.busyRoutes())
		for i := range 3 {
			response := httptest.NewRecorder()
			handler.ServeHTTP(response, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc/collections/roads/items", nil))
			if waited := stats.WaitedMicroseconds.Load(); response.Code != http.StatusOK || waited > 0 {
				t.Fatalf("request %d: status %d after %d µs in a queue", i, response.Code, waited)
			}
		}
	})
}

func TestFeaturesRefusesItsOwnRequestsUnderOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		shed := false
		c := Config{Features: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { shed = admission.IsShed(r.Context()) })}
		handler := queued(admission.NewCPUQueue(0, 0, &admission.Stats{}), http.NotFoundHandler(), c.busyRoutes())
		handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc/collections", nil))
		if !shed {
			t.Error("Features was not told to refuse the request")
		}
	})
}
