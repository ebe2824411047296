package ogc

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// I33. Without these headers, a browser reports a network error, and hides the status and Retry-After.
func TestShedRequestGetsTheCORSHeadersOfItsEnvironment(t *testing.T) {
	const allowed = "https://maps.example.org"
	b := townBench(t, nil)
	model := townModel()
	model.Settings.Cors.Enabled = true
	model.Settings.Cors.AllowedOrigins = []string{allowed}
	b.activate("digest-2", model)
	expired, cancel := context.WithCancel(t.Context())
	cancel()
	shed, _ := admission.NewCPUQueue(0, 0, &admission.Stats{}).Enter(expired, "towns")

	type response struct {
		status          int
		origin, exposed string
		retry           bool
	}
	for _, test := range []struct {
		method, origin string
		want           response
	}{
		{http.MethodGet, allowed, response{503, allowed, "Retry-After", true}},
		{http.MethodGet, "https://other.example.org", response{503, "", "", true}},
		{http.MethodOptions, allowed, response{204, allowed, "", false}},
	} {
		r := httptest.NewRequestWithContext(context.WithoutCancel(shed), test.method, "/ogc/collections/towns/items", nil)
		r.Header.Set("Origin", test.origin)
		w := httptest.NewRecorder()
		b.handler.ServeHTTP(w, r)
		header := w.Header().Get
		got := response{w.Code, header("Access-Control-Allow-Origin"), header("Access-Control-Expose-Headers"), header("Retry-After") != ""}
		if got != test.want {
			t.Errorf("%s from %s: %+v, want %+v", test.method, test.origin, got, test.want)
		}
	}
}

// I40: while somebody runs `honua dev`, no page of another site can read the drafts, whatever the settings allow.
func TestLoopbackOriginsReplaceThoseOfTheSettings(t *testing.T) {
	b := townBench(t, func(c *Config) { c.LoopbackOrigins = true })
	model := townModel()
	model.Settings.Cors.Enabled = true
	model.Settings.Cors.AllowedOrigins = []string{"*"}
	b.activate("digest-2", model)
	for origin, want := range map[string]bool{
		"http://localhost:5173": true, "http://127.0.0.1:8000": true, "http://[::1]": true,
		"https://example.org": false, "http://localhost.example.org": false, "http://127.0.0.1.example.org": false, "null": false,
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc/collections/towns/items", nil)
		r.Header.Set("Origin", origin)
		w := httptest.NewRecorder()
		b.handler.ServeHTTP(w, r)
		if allowed := w.Header().Get("Access-Control-Allow-Origin"); (allowed != "") != want {
			t.Errorf("%s: the response allows %q", origin, allowed)
		}
	}
}
