//go:build system

package browser

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	jose "github.com/go-jose/go-jose/v4"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	clientID     = "honua-console"
	clientSecret = "the-secret-of-the-console"
	olga         = "olga@example.org"
)

// issuer is an OpenID Connect provider with one user, who signs in by a click on a link.
type issuer struct {
	t      testing.TB
	server *httptest.Server
	key    jose.JSONWebKey

	mu sync.Mutex
	// begun has the requests of unfinished sign-ins, by code.
	begun map[string]url.Values
}

func newIssuer(t testing.TB) *issuer {
	t.Helper()
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	i := &issuer{t: t, key: jose.JSONWebKey{Key: private, KeyID: "k1", Algorithm: "RS256", Use: "sig"}, begun: map[string]url.Values{}}
	mux := http.NewServeMux()
	i.server = httptest.NewServer(mux)
	t.Cleanup(i.server.Close)
	answer := func(w http.ResponseWriter, status int, document any) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(document) // the client may be gone
	}
	mux.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, http.StatusOK, map[string]any{
			"issuer": i.server.URL, "authorization_endpoint": i.server.URL + "/authorize", "token_endpoint": i.server.URL + "/token",
			"jwks_uri": i.server.URL + "/keys", "scopes_supported": []string{"openid", "email", "groups"},
		})
	})
	mux.HandleFunc("/keys", func(w http.ResponseWriter, _ *http.Request) {
		answer(w, http.StatusOK, map[string]any{"keys": []any{i.key.Public()}})
	})
	mux.HandleFunc("/authorize", func(w http.ResponseWriter, r *http.Request) {
		asked := r.URL.Query()
		code := rand.Text()
		i.mu.Lock()
		i.begun[code] = asked
		i.mu.Unlock()
		back := asked.Get("redirect_uri") + "?" + url.Values{"code": {code}, "state": {asked.Get("state")}}.Encode()
		fmt.Fprintf(w, `<!doctype html><title>Issuer</title><p>The issuer's own page. <a href="%s">Go on as %s</a>`, strings.ReplaceAll(back, "&", "&amp;"), olga)
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		i.mu.Lock()
		asked, known := i.begun[r.PostFormValue("code")]
		delete(i.begun, r.PostFormValue("code"))
		i.mu.Unlock()
		challenge := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
		id, secret, _ := r.BasicAuth()
		if !known || asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(challenge[:]) || id != clientID || secret != clientSecret {
			answer(w, http.StatusBadRequest, map[string]any{"error": "invalid_grant"})
			return
		}
		answer(w, http.StatusOK, map[string]any{
			"access_token": "unused", "token_type": "Bearer", "id_token": i.token(asked.Get("nonce"), time.Now().Add(time.Hour)),
		})
	})
	return i
}

// token returns an ID token for Olga.
func (i *issuer) token(nonce string, expires time.Time) string {
	i.t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: i.key}, nil)
	if err != nil {
		i.t.Fatal(err)
	}
	claims, err := json.Marshal(map[string]any{
		"iss": i.server.URL, "aud": clientID, "sub": "1234", "email": olga, "email_verified": true, "groups": []string{"gis"},
		"nonce": nonce, "iat": expires.Add(-2 * time.Hour).Unix(), "exp": expires.Unix(),
	})
	if err != nil {
		i.t.Fatal(err)
	}
	signed, err := signer.Sign(claims)
	if err != nil {
		i.t.Fatal(err)
	}
	token, err := signed.CompactSerialize()
	if err != nil {
		i.t.Fatal(err)
	}
	return token
}

// keep replaces the token in the browser's cookies.
func (p *page) keep(address, token string) {
	p.t.Helper()
	found := 0
	p.do(func(ctx context.Context, t *chromedp.Target) (done chromedp.Void, err error) {
		kept, err := cdp.Call(ctx, t, network.GetCookies, network.GetCookiesParams{URLs: []string{address}})
		if err != nil {
			return done, err
		}
		for _, cookie := range kept.Cookies {
			if strings.HasPrefix(cookie.Name, "honua-") && strings.HasSuffix(cookie.Name, "-0") {
				found++
				if _, err := cdp.Call(ctx, t, network.SetCookie, network.SetCookieParams{Name: cookie.Name, Value: token, URL: address, Path: "/"}); err != nil {
					return done, err
				}
			}
		}
		return done, nil
	})
	if found != 1 {
		p.t.Fatalf("the browser keeps %d sessions", found)
	}
}

// A person signs in at an issuer, and returns to the requested page. After the session has expired, the person signs in
// again there.
func TestSignInAtTheIssuer(t *testing.T) {
	login := newIssuer(t)
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Auth"] = harness.Section{"Oidc": harness.Section{
			"Issuer": login.server.URL, "Audience": clientID, "ClientId": clientID, "ClientSecret": clientSecret,
			"Groups": harness.Section{"gis": harness.Section{"Roles": []string{"deployer"}}},
		}}
	}})
	address := address(c.Nodes[0])
	p := openBrowser(t)
	signIn := func() {
		t.Helper()
		p.press("Sign in with your organisation")
		p.press("Go on as " + olga)
		p.await("the page that was asked for", "location.pathname === '/ui/environments/development'")
		p.shows(olga)
		p.shows("Healthy")
	}
	p.open(address + "/ui/environments/development")
	p.shows("Sign in to Honua")
	signIn()
	// The roles come from the group.
	p.await("the buttons of a deployer", `[...document.querySelectorAll('button')].some(b => b.textContent === 'Pause')`)
	if evaluate[bool](p, `[...document.querySelectorAll('button')].some(b => b.textContent === 'Roll back')`) {
		t.Error("a deployer may roll back")
	}

	p.keep(address, login.token("", time.Now().Add(-time.Minute)))
	p.press("Sync now")
	p.shows("it expired at")
	signIn()

	p.press("Sign out")
	p.shows("Sign in to Honua")
	p.open(address + "/ui/audit")
	p.shows("Sign in to Honua")
}

// A person with a viewer's token sees no buttons for decisions. When the token is revoked, the page notices it without
// a reload.
func TestWhoMayOnlyLook(t *testing.T) {
	const admin = "an-admin-token-for-this-test-alone"
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Auth"] = harness.Section{"AdminToken": admin}
	}})
	var made struct{ ID, Token string }
	harness.Eventually(t, harness.StartWithin, func() error {
		return printed(harness.CLI(t, c.Addresses(), "--token", admin, "token", "create", "--identity", "lou", "--role", "viewer", "-o", "json"), &made)
	})
	p := openBrowser(t)
	p.open(address(c.Nodes[0]) + "/ui/environments/development")
	p.shows("Sign in to Honua")
	p.fill("Token", "wrong-token")
	p.press("Sign in")
	p.shows("not known here")
	p.fill("Token", made.Token)
	p.press("Sign in")
	p.shows("Healthy")
	p.shows("World Cities")
	if buttons := evaluate[[]string](p, `[...document.querySelectorAll('main button')].map(b => b.textContent).filter(name => name !== 'Check now')`); len(buttons) > 0 {
		t.Errorf("a viewer has the buttons %q", buttons)
	}
	harness.CLI(t, c.Addresses(), "--token", admin, "token", "revoke", made.ID).Expect(t, 0)
	p.shows("Sign in to Honua")
}
