package web

import (
	"errors"
	"log/slog"
	"net/http"
	"net/url"
	"runtime/debug"
	"strings"
)

// routes returns the handler of the main port.
func (c Config) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/health/live", atExactPath(c.Health.live))
	mux.Handle("/health/ready", atExactPath(c.Health.ready))
	mux.Handle("/health/gitops", atExactPath(c.Health.gitops))
	if !c.SeparateMetrics {
		mux.Handle("/metrics", atExactPath(c.Metrics.Handler().ServeHTTP))
	}
	c.features(mux)
	mux.Handle("/webhooks/git", c.webhook())
	if c.SeparateConsole {
		c.Console = nil
	}
	c.pages(mux)
	return guarded(c.Logger, mux)
}

func (c Config) features(mux *http.ServeMux) {
	if c.Features != nil {
		mux.Handle("/ogc", c.Features)
		mux.Handle("/ogc/", c.Features)
		mux.Handle("/v1/ogc", c.Features)
		mux.Handle("/v1/ogc/", c.Features)
		mux.Handle("/environments/", c.Features)
	}
}

// Console is the web console.
type Console interface {
	http.Handler
	// Home answers / for a browser.
	Home(http.ResponseWriter, *http.Request)
}

// pages adds the routes for browsers.
func (c Config) pages(mux *http.ServeMux) {
	if c.Assets != nil {
		mux.Handle("/ui/static/", readOnly(http.StripPrefix("/ui/static/", c.Assets).ServeHTTP))
	}
	if c.Console != nil {
		mux.Handle("/ui/", c.Console)
	} else {
		mux.HandleFunc("/ui/", func(w http.ResponseWriter, _ *http.Request) {
			refuse(w, http.StatusNotFound, "the console is not served here; Ui.Enabled or Ui.Address in the node's settings turns it on")
		})
	}
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		reads := r.Method == http.MethodGet || r.Method == http.MethodHead
		switch {
		case r.URL.Path != "/" || !reads:
			notFound(w, r)
		case c.Console != nil && fromBrowser(r):
			c.Console.Home(w, r)
		case c.Features != nil:
			http.Redirect(w, r, "/ogc", http.StatusFound)
		default:
			notFound(w, r)
		}
	})
}

// fromBrowser reports whether a request comes from a browser, which accepts HTML. Programs accept JSON or any type and
// do not get pages.
func fromBrowser(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/html")
}

// consoleRoutes returns the handler of a separate port for the console. It also answers layers, which the pages of the
// console need.
func (c Config) consoleRoutes() http.Handler {
	mux := http.NewServeMux()
	c.features(mux)
	c.pages(mux)
	return guarded(c.Logger, mux)
}

func (c Config) webhook() http.Handler {
	if c.Webhook != nil {
		return c.Webhook
	}
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusNotFound, "this node takes no webhooks; GitOps.Webhook.Secret turns them on")
	})
}

// metricsRoutes returns the handler of a separate port for metrics.
func (c Config) metricsRoutes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/metrics", readOnly(c.Metrics.Handler().ServeHTTP))
	mux.HandleFunc("/", notFound)
	return guarded(c.Logger, mux)
}

func notFound(w http.ResponseWriter, _ *http.Request) {
	refuse(w, http.StatusNotFound, "there is nothing at this path; /ogc is the landing page")
}

// atExactPath serves a read-only endpoint only if the client sent exactly its path. Reverse proxies block metrics and health
// by path, and their rules can miss an escaped or prefixed spelling.
func atExactPath(handle http.HandlerFunc) http.Handler {
	read := readOnly(handle)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent, err := url.ParseRequestURI(r.RequestURI)
		if err != nil || sent.EscapedPath() != r.Pattern {
			notFound(w, r)
			return
		}
		read.ServeHTTP(w, r)
	})
}

// readOnly lets GET and HEAD through and answers anything else with 405.
func readOnly(handle http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			w.Header().Set("Allow", "GET, HEAD")
			refuse(w, http.StatusMethodNotAllowed, "this resource can be read only")
			return
		}
		handle(w, r)
	})
}

// guarded turns a panic into an error for this one request. It passes on
// http.ErrAbortHandler, which ends the connection.
func guarded(logger *slog.Logger, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		defer func() {
			v := recover()
			if v == nil {
				return
			}
			if err, ok := v.(error); ok && errors.Is(err, http.ErrAbortHandler) {
				panic(v)
			}
			logger.Error("handler panicked", "method", r.Method, "path", r.URL.Path, "panic", v, "stack", string(debug.Stack()))
			refuse(w, http.StatusInternalServerError, "the server failed; its log messages say why")
		}()
		next.ServeHTTP(w, r)
	})
}
