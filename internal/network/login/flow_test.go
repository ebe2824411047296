package login_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/auth/authtest"
	"github.com/honua-io/honua-gitops/internal/network/login"
)

// browse opens a page, after a tab of an earlier sign-in has come back.
func browse(t *testing.T) func(string) {
	return func(page string) {
		parsed, _ := url.Parse(page)
		for _, address := range []string{parsed.Query().Get("redirect_uri") + "?state=earlier&code=earlier", page} {
			answer, err := http.Get(address)
			if err != nil {
				t.Fatal(err)
			}
			answer.Body.Close()
		}
	}
}

func TestASignInOutlivesItsTokenAndAnOutageButNotABlock(t *testing.T) {
	product := authtest.Products()["Entra ID"]
	var ago atomic.Int64
	ago.Store(int64(2 * product.Life))
	issuer := authtest.New(t, product, func() time.Time { return time.Now().Add(-time.Duration(ago.Load())) })
	session, err := (&login.Client{Issuer: issuer.URL, ID: authtest.CLIClientID, Claims: []string{"email"}}).WithBrowser(t.Context(), 0, browse(t))
	if err != nil || !session.Expired() || strings.Contains(session.Token, "~") {
		t.Fatalf("%+v, %v", session, err)
	}
	ago.Store(0)
	for status, code := range map[int]string{502: "", 500: "invalid_request", 429: "access_denied"} {
		issuer.Alter(func(answer map[string]any) int {
			answer["error"] = code
			return status
		})
		if err := session.Renew(t.Context()); err == nil || errors.Is(err, login.ErrEnded) {
			t.Errorf("during an outage with status %d: %v", status, err)
		}
	}
	issuer.Alter(nil)
	if err := session.Renew(t.Context()); err != nil || session.Due() {
		t.Errorf("after the outage: until %s, %v", session.Expires, err)
	}
	issuer.Block()
	for range 2 {
		if err := session.Renew(t.Context()); !errors.Is(err, login.ErrEnded) || !session.Expired() {
			t.Errorf("blocked: %v", err)
		}
	}
	if asked, _ := issuer.Renewed(); asked != 5 {
		t.Errorf("the issuer was asked %d times", asked)
	}
}

func TestASignInThatCannotWorkSaysWhy(t *testing.T) {
	issuer := authtest.New(t, authtest.Products()["Keycloak"], time.Now)
	odd := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"issuer": "http://%s", "authorization_endpoint": "ftp://%[1]s"}`, r.Host)
	}))
	defer odd.Close()
	for want, c := range map[string]login.Client{
		"Auth.Oidc.Scopes": {Issuer: issuer.URL, Scopes: []string{"groups"}},
		"calls itself":     {Issuer: issuer.URL + "/"},
		"not an https URL": {Issuer: strings.Replace(odd.URL, "http", "ftp", 1)},
		`endpoint "ftp`:    {Issuer: odd.URL},
		"invalid_client":   {Issuer: issuer.URL, ID: "unknown"},
	} {
		if _, err := c.WithBrowser(t.Context(), 0, browse(t)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
}

func TestASignInIsRenewedBeforeTheAccessTokenThatNodesNeedExpires(t *testing.T) {
	issuer := authtest.New(t, authtest.Products()["Dex"], time.Now)
	issuer.Withhold(nil, "groups")
	issuer.Alter(func(answer map[string]any) int { answer["expires_in"] = 20; return http.StatusOK })
	for claim, due := range map[string]bool{"groups": true, "email": false} {
		session, err := (&login.Client{Issuer: issuer.URL, ID: authtest.CLIClientID, Claims: []string{claim}}).WithBrowser(t.Context(), 0, browse(t))
		if err != nil || session.Due() != due {
			t.Errorf("nodes read %s: %+v, %v", claim, session, err)
		}
	}
}

func TestRenewalsRepeatTheGrantedScopes(t *testing.T) {
	issuer := authtest.New(t, authtest.Products()["Dex"], time.Now)
	var sent url.Values
	endpoint := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = r.ParseForm()
		sent = r.PostForm
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token": "new", "id_token": %q}`, issuer.Sign(map[string]any{"iat": 1}))
	}))
	defer endpoint.Close()
	for granted, want := range map[string]string{"": "openid email groups offline_access", "email openid": "email openid", "email": "openid email"} {
		issuer.Alter(func(answer map[string]any) int { answer["scope"] = granted; return http.StatusOK })
		client := login.Client{Issuer: issuer.URL, ID: authtest.CLIClientID, Scopes: []string{"email", "groups", "offline_access"}}
		session, err := client.WithBrowser(t.Context(), 0, browse(t))
		if err != nil {
			t.Fatal(err)
		}
		refresh := session.Refresh
		session.TokenURL = endpoint.URL
		err = session.Renew(t.Context())
		if err != nil || sent.Get("scope") != want || sent.Get("refresh_token") != refresh || session.Refresh != refresh {
			t.Errorf("granted %q: sent %v, %v", granted, sent, err)
		}
	}
}
