package console

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"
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
		s := newSite(t, func(c *Config) { c.SignIn, c.Sessions = sessions, sessions })
		if s.ask(test.method, test.path, "", "Cookie", "honua-c1-0=old"); len(sessions.asked) > 0 != test.renewed {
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
