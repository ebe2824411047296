package console

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/network/origin"
	"github.com/honua-io/honua-gitops/internal/platform/quota"
)

// Handler answers everything under /ui/.
type Handler struct {
	config    Config
	routes    http.Handler
	policy    string // the Content-Security-Policy of every response
	hosts     map[string]bool
	previews  previewCache
	comparing chan struct{} // see compare
	scanning  chan struct{} // admits one scan of a layer's values at a time
	statuses  statusCache
	// callerLog has the messages that a caller can cause at will.
	callerLog *quota.Log
}

// New returns a handler, or an error that wraps errConfig. Mount it at /ui/.
func New(config Config) (*Handler, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	h := &Handler{
		config: config, policy: contentPolicy(cmp.Or(config.BaseMap.URL, config.StreetsURL)), hosts: map[string]bool{},
		comparing: make(chan struct{}, 1), scanning: make(chan struct{}, 1), callerLog: quota.NewLog(config.Logger),
	}
	for _, name := range config.Hosts {
		h.hosts[strings.ToLower(name)] = true
	}
	mux := http.NewServeMux()
	mux.Handle("/ui/", h.pageRoutes())
	// Only the API responds below these paths, because a script would mistake the console's page for success.
	api := h.apiRoutes()
	mux.Handle("/ui/api", api)
	mux.Handle("/ui/api/", api)
	mux.Handle("/ui/preview/", api)
	protection := http.NewCrossOriginProtection()
	if public, ok := origin.Parse(config.PublicURL); ok {
		// The header Host may have the name that a proxy uses for this node.
		if err := protection.AddTrustedOrigin(public.Scheme + "://" + public.Host); err != nil {
			return nil, fmt.Errorf("%w: PublicURL: %w", errConfig, err)
		}
	}
	h.routes = protection.Handler(h.keepFresh(mux))
	return h, nil
}

// pageRoutes returns the handler of the paths that a browser opens.
func (h *Handler) pageRoutes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /ui/", compressed(page))
	mux.Handle("GET /ui/static/", http.StripPrefix("/ui/static/", Assets()))
	mux.HandleFunc("GET /ui/login/start", h.beginSignIn)
	mux.HandleFunc("GET /ui/login/callback", h.endSignIn)
	return mux
}

// apiRoutes returns the handler of the paths that scripts call.
func (h *Handler) apiRoutes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/", unknownPath)
	mux.HandleFunc("/ui/api/{service}/{method}", h.call)
	mux.Handle("GET /ui/api/openapi.json", compressed(serveOpenAPI))
	mux.HandleFunc("GET /ui/api/watch", h.watch)
	mux.HandleFunc("GET /ui/api/layers", h.layers)
	mux.HandleFunc("GET /ui/api/usage", h.serveClientExamples)
	mux.HandleFunc("GET /ui/api/session", h.session)
	mux.HandleFunc("POST /ui/api/session", h.signIn)
	mux.HandleFunc("DELETE /ui/api/session", h.signOut)
	mux.HandleFunc("GET /ui/preview/{deployment}", h.describePreview)
	mux.HandleFunc("GET /ui/preview/{deployment}/changes/{layer}", h.changes)
	mux.HandleFunc("GET /ui/preview/{deployment}/columns/{layer}", h.columns)
	mux.HandleFunc("GET /ui/preview/{deployment}/ogc", h.preview)
	mux.HandleFunc("GET /ui/preview/{deployment}/ogc/", h.preview)
	return mux
}

// ServeHTTP answers one request.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", h.policy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("X-Frame-Options", "DENY")
	header.Set("Referrer-Policy", "same-origin")
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cache-Control", "no-store") // any answer can depend on the session, or renew it
	if h.refusesProxy(r) {
		fail(w, http.StatusForbidden, "Nobody has to sign in to this console, so it does not answer through a proxy. "+
			"Configure Auth, or set Ui.Enabled if the proxy decides who gets here.")
		return
	}
	if !h.isOurs(r) {
		fail(w, http.StatusMisdirectedRequest, "This node does not know the name "+quoted(r.Host)+" as its own. "+
			"Set Api.PublicUrl to the URL that people use, or name the proxy in Api.TrustedProxies.")
		return
	}
	if h.config.Joining != nil && origin.Proxied(r) && h.config.Joining() {
		fail(w, http.StatusServiceUnavailable, "This node has not joined its cluster yet. honua status says what it waits for.")
		return
	}
	h.routes.ServeHTTP(w, r)
}

// isOurs reports whether a request names this node, or comes from a proxy that the settings name.
func (h *Handler) isOurs(r *http.Request) bool { return h.addressed(r.Host) || origin.Of(r).Vouched }

// Home answers / for a browser. It redirects to the console if the browser runs on this machine or has a token,
// otherwise to the landing page of the layers.
func (h *Handler) Home(w http.ResponseWriter, r *http.Request) {
	where := "/ogc"
	local := origin.IsLoopback(origin.Of(r).Host) && !h.refusesProxy(r)
	hasToken := h.isOurs(r) && h.token(r) != ""
	if local || hasToken {
		where = "/ui/"
	}
	w.Header().Set("Cache-Control", "no-store")
	http.Redirect(w, r, where, http.StatusFound)
}

// contentPolicy returns the Content-Security-Policy: pages may load files of this node, and images from the host of the
// base map or the streets.
func contentPolicy(tiles string) string {
	images := "img-src 'self' data: blob:"
	if u, err := url.Parse(strings.ReplaceAll(tiles, "{s}", "*")); err == nil && u.Host != "" {
		images += " " + u.Scheme + "://" + u.Host
	}
	return "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; connect-src 'self'; " + images +
		"; manifest-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'"
}

// caller returns the token and the address of the sender of a request.
func (h *Handler) caller(r *http.Request) admin.Caller {
	return admin.Caller{Token: h.token(r), Source: r.RemoteAddr}
}

// fail answers with an error in the form that the pages expect.
func fail(w http.ResponseWriter, status int, message string) {
	answer(w, status, map[string]any{"message": message})
}

func answer(w http.ResponseWriter, status int, document any) {
	body, err := json.Marshal(document)
	if err != nil {
		status = http.StatusInternalServerError
		body = []byte(`{"message":"The answer could not be made."}`)
	}
	answerRaw(w, status, body)
}

func answerRaw(w http.ResponseWriter, status int, body []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(body) //nolint:gosec // the body is declared as JSON; writing fails only if the browser has closed the connection
}
