package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/network/origin"
)

func TestLocalConsoleRefusesProxies(t *testing.T) {
	for _, localOnly := range []bool{true, false} {
		s := newSite(t, func(c *Config) { c.LocalOnly = localOnly })
		for _, sign := range []string{"Accept", "X-Forwarded-For", "Forwarded", "X-Real-IP", "Via", "Origin", "HTTP/1.0"} {
			w := httptest.NewRecorder()
			r := httptest.NewRequest(http.MethodGet, "http://127.0.0.1:5000/ui/api/session", nil)
			r.Header.Set("Origin", "http://127.0.0.1:5000")
			r.Header.Set(sign, "https://gis.example.org")
			if sign == "HTTP/1.0" {
				r.ProtoMinor = 0
			}
			s.handler.ServeHTTP(w, r)
			if (w.Code == http.StatusForbidden) != (localOnly && sign != "Accept") {
				t.Errorf("local only %t, with %s: %d", localOnly, sign, w.Code)
			}
		}
	}
}

func TestCookieIsSecureAtAnHTTPSAddress(t *testing.T) {
	s := newSite(t)
	for _, scheme := range []string{"https", "http"} {
		w := httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1/ui/api/session", strings.NewReader(`{"token":"ada-token"}`))
		origin.Config{Public: origin.Origin{Scheme: scheme, Host: "honua.example.org"}}.Handler(s.handler).ServeHTTP(w, r)
		if c := w.Result().Cookies(); len(c) != 1 || c[0].Secure != (scheme == "https") || strings.HasPrefix(c[0].Name, "__Host-") != c[0].Secure {
			t.Errorf("%s: %v", scheme, c)
		}
	}
}

func TestRenewedCookiesAreNotCached(t *testing.T) {
	s := newSite(t, func(c *Config) { c.Sessions = &keeper{} })
	for _, path := range []string{"/ui/", "/ui/login/callback"} {
		if _, _, header := s.ask("GET", path, "", "Cookie", "honua-c1-0=old"); header.Get("Set-Cookie") == "" || header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %v", path, header)
		}
	}
}

func TestNoPartOfAnEarlierTokenStays(t *testing.T) {
	s := newSite(t)
	for method, deleted := range map[string]int{"POST": 2, "DELETE": 3} {
		_, _, header := s.ask(method, "/ui/api/session", `{"token":"ada-token"}`, "Cookie", "honua-c1-0=a; honua-c1-1=b; honua-c1-2=c")
		if cookies := strings.Join(header["Set-Cookie"], "\n"); strings.Count(cookies, "Max-Age=0") != deleted {
			t.Errorf("%s:\n%s", method, cookies)
		}
	}
}

func TestPreviewNeedsTheRoleInItsEnvironment(t *testing.T) {
	s := newSite(t, func(c *Config) {
		c.Preview = newBuilder(t)
		c.PreviewRole = admin.Approver
		c.Identify = func(context.Context, admin.Caller) (admin.Identity, error) {
			return admin.Identity{Roles: map[string]admin.Role{"production": admin.Viewer, "development": admin.Approver}}, nil
		}
	})
	for environment, want := range map[string]int{"production": http.StatusForbidden, "development": http.StatusOK} {
		if status, answer, _ := s.ask("GET", "/ui/preview/"+s.cluster.Create(environment, environment), "", "Authorization", ada); status != want {
			t.Errorf("%s: %d %s", environment, status, answer)
		}
	}
}
