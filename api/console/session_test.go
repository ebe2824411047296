package console

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
)

// renewals remembers which sessions were renewed.
type renewals struct {
	keeper
	asked []string
}

func (r *renewals) Fresh(ctx context.Context, token string) (string, time.Duration, error) {
	r.asked = append(r.asked, token)
	return r.keeper.Fresh(ctx, token)
}

// Each renewal costs a request to the issuer. A session that is renewed while it ends would go on.
func TestSessionsAreNotRenewedInVain(t *testing.T) {
	for _, test := range []struct {
		method, path string
		renewed      bool
	}{{"GET", "/ui/api/session", true}, {"GET", "/ui/static/app.js", false}, {"DELETE", "/ui/api/session", false}} {
		sessions := &renewals{}
		s := newSite(t, func(c *Config) {
			c.SignIn = sessions
			c.Sessions = sessions
		})
		s.ask(test.method, test.path, "", "Cookie", "honua-c1-0=old")
		if len(sessions.asked) > 0 != test.renewed {
			t.Errorf("%s %s renews %q", test.method, test.path, sessions.asked)
		}
	}
}

func TestAnswersOfTheIssuerThatSignNobodyIn(t *testing.T) {
	login := &issuer{token: "ada-token"}
	s := newSite(t, func(c *Config) { c.SignIn = login })
	for name, test := range map[string]struct{ query, cookie, says string }{
		"a cookie of another program": {"?code=the-code&state=x", "x", "does+not+belong"},
		"the person declined":         {"?error=access_denied&state=x", "x.y.z.", "signed+nobody+in"},
	} {
		status, _, header := s.ask("GET", "/ui/login/callback"+test.query, "", "Cookie", signInCookie+"="+test.cookie)
		if to := header.Get("Location"); status != http.StatusFound || !strings.Contains(to, test.says) {
			t.Errorf("%s: %d to %q", name, status, to)
		}
	}
}

func TestWhatTheSessionTellsThePages(t *testing.T) {
	const all = `"signIn":false,"named":true,"issuer":false,"preview":%t,"commitPage":"https://git.example.org/gis/commit/{commit}","baseMap":{"url":"https://tiles.example.org/{z}"`
	for _, test := range []struct {
		roles   map[string]admin.Role
		builder Preview
		want    string
	}{
		{map[string]admin.Role{"*": admin.Approver}, newBuilder(t), `"roles":{"*":"approver"},` + fmt.Sprintf(all, true)},
		{map[string]admin.Role{"*": admin.Approver}, nil, fmt.Sprintf(all, false)},
		{map[string]admin.Role{admin.ReaderPrefix + "production": 0}, newBuilder(t), `"reader":true,` + fmt.Sprintf(all, false)},
	} {
		s := newSite(t, func(c *Config) {
			c.Version = "v1"
			c.BaseMap.URL = "https://tiles.example.org/{z}"
			c.Preview = test.builder
			c.PreviewRole = admin.Approver
			c.Identify = func(context.Context, admin.Caller) (admin.Identity, error) {
				return admin.Identity{Roles: test.roles}, nil
			}
		})
		_, got, header := s.ask(http.MethodGet, "/ui/api/session", "", "Authorization", "Bearer t")
		if !strings.Contains(got, test.want) || !strings.Contains(got, `"node":"n1","version":"v1"`) || !strings.Contains(header.Get("Content-Security-Policy"), "blob: https://tiles.example.org;") {
			t.Errorf("%s\n%v", got, header)
		}
	}
}

func TestWhyATokenSignsNobodyIn(t *testing.T) {
	s := newSite(t)
	for token, want := range map[string]string{"": "Paste a token.", "wrong": errWho.Error()} {
		w := httptest.NewRecorder()
		s.handler.signIn(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(`{"token": "`+token+`"}`)))
		if w.Code != http.StatusUnauthorized || !strings.Contains(w.Body.String(), want) {
			t.Errorf("%q: %d %s", token, w.Code, w.Body)
		}
	}
}

// I34.
func TestTokenThatCannotBeCheckedIsNotCalledWrong(t *testing.T) {
	s := newSite(t)
	s.handler.config.Identify = func(context.Context, admin.Caller) (admin.Identity, error) {
		return admin.Identity{}, admin.ErrUnverifiable
	}
	w := httptest.NewRecorder()
	s.handler.signIn(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", strings.NewReader(`{"token": "new"}`)))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}

func TestCookiesAndCallbackOfASecureRequest(t *testing.T) {
	h := newSite(t).handler
	for name, change := range map[string]func(*http.Request){
		"":         func(*http.Request) {},
		"TLS":      func(r *http.Request) { r.TLS = &tls.ConnectionState{} },
		"by proxy": func(r *http.Request) { r.Header.Set("X-Forwarded-Proto", "HTTPS") },
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://honua.example.org/ui/", nil)
		change(r)
		if secure := name != ""; h.signInCookie(r, "", 1).Secure != secure || !strings.HasSuffix(h.callback(r), "//honua.example.org/ui/login/callback") || strings.HasPrefix(h.callback(r), "https:") != secure {
			t.Errorf("%q: %s", name, h.callback(r))
		}
	}
}

func TestPagesOfLayersGetTheSessionOfTheCookie(t *testing.T) {
	h := newSite(t).handler
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/ogc", nil)
	r.Header.Set("Cookie", h.cookieName(r, 0)+"=t1")
	r.Header.Set("Authorization", "Basic dDI6")
	if got := h.Session(httptest.NewRecorder(), r); got != "t1" {
		t.Error(got)
	}
	if got := localPath("/ui/../other"); got != "/ui/" {
		t.Error(got)
	}
}

func TestOnlyPeopleWithARoleGetTheRepositoryName(t *testing.T) {
	for name, test := range map[string]struct {
		authorization string
		roles         map[string]admin.Role
		named         bool
	}{
		"a viewer of one environment": {"Bearer t", map[string]admin.Role{"staging": admin.Viewer}, true},
		"a reader":                    {"Bearer t", map[string]admin.Role{admin.ReaderPrefix + "production": 0}, false},
		"somebody without a role":     {"Bearer t", nil, false},
		"a stranger":                  {"", map[string]admin.Role{"*": admin.Admin}, false},
	} {
		s := newSite(t, func(c *Config) {
			c.RepositoryName = func() string { return "city-maps" }
			c.Identify = func(context.Context, admin.Caller) (admin.Identity, error) {
				return admin.Identity{Roles: test.roles}, nil
			}
		})
		_, got, _ := s.ask(http.MethodGet, "/ui/api/session", "", "Authorization", test.authorization)
		if strings.Contains(got, `"repository":"city-maps"`) != test.named {
			t.Errorf("%s gets %s", name, got)
		}
	}
}
