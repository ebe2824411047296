package web

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"strings"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/network/connlimit"
)

// queued makes the requests of readers take turns, so that control work never queues behind them (I33). busy responds
// to those that get no turn.
func queued(queue *admission.CPUQueue, next, busy http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isControlPath(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		if connlimit.Crowded(r.Context()) {
			w.Header().Set("Connection", "close")
		}
		ctx, err := queue.Enter(admission.WithClient(r.Context(), r.RemoteAddr), resourceOf(r.URL.Path))
		defer queue.Leave(ctx)
		r = r.WithContext(ctx)
		if err != nil {
			busy.ServeHTTP(w, r)
			return
		}
		defer admission.EndTurn(ctx)
		next.ServeHTTP(&pacedWriter{ResponseWriter: w, request: r}, r)
	})
}

// busyRoutes returns the handler for requests that got no turn. Features refuses its own, because a web map can only read
// a response that has the environment's CORS headers.
func (c Config) busyRoutes() http.Handler {
	mux := http.NewServeMux()
	c.features(mux)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Err() == nil {
			admission.Refused(r.Context())
		}
		w.Header().Set("Retry-After", "2")
		refuse(w, http.StatusServiceUnavailable, "The server is busy. Try again in a moment.")
	})
	return guarded(c.Logger, mux)
}

// isControlPath reports whether a path is for health checks, metrics, webhooks or the console.
func isControlPath(path string) bool {
	first, rest, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	switch first {
	case "health", "metrics", "webhooks":
		return true
	case "ui":
		return !strings.HasPrefix(rest, "static/") // the portal loads these files too
	}
	return false
}

// resourceOf returns the part of a path that names a collection, or "" if it has none.
func resourceOf(path string) string {
	_, rest, _ := strings.Cut(path, "/collections/")
	collection, _, _ := strings.Cut(rest, "/")
	return collection
}

// queuedTLS makes each TLS handshake take a turn, because a handshake costs more than most requests. The turn ends by
// expiring, since crypto/tls does not say when it begins to wait for the client.
func queuedTLS(queue *admission.CPUQueue, config *tls.Config) *tls.Config {
	if config == nil {
		return nil
	}
	paced := config.Clone()
	paced.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		ctx, cancel := context.WithTimeout(admission.WithClient(hello.Context(), hello.Conn.RemoteAddr().String()), headerTimeout/2)
		defer cancel()
		ctx, _ = queue.Enter(ctx, "/handshake") // it continues even without a turn, because it may be a health check
		defer queue.Leave(ctx)
		if config.GetConfigForClient == nil {
			return nil, nil
		}
		return config.GetConfigForClient(hello)
	}
	return paced
}

// pacedWriter takes a turn for each part of a response, because copying and encrypting it is CPU work too.
type pacedWriter struct {
	http.ResponseWriter

	request *http.Request
}

func (w *pacedWriter) Write(part []byte) (int, error) {
	admission.Pace(w.request.Context())
	return w.ResponseWriter.Write(part)
}

var _ io.ReaderFrom = (*pacedWriter)(nil)

// ReadFrom passes a file on unwrapped, so that it can be sent with sendfile. That is not possible with TLS.
func (w *pacedWriter) ReadFrom(source io.Reader) (int64, error) {
	if w.request.TLS != nil {
		return io.Copy(struct{ io.Writer }{w}, source)
	}
	admission.Pace(w.request.Context())
	return io.Copy(w.ResponseWriter, source)
}

// Unwrap is for http.ResponseController.
func (w *pacedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
