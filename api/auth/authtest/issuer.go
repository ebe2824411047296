// Package authtest provides an OpenID Connect issuer for tests. It runs on loopback, and behaves like one of the usual
// products where they differ.
package authtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	jose "github.com/go-jose/go-jose/v4"
)

// The client that is registered with the issuer, and its only user.
const (
	ClientID     = "honua-console"
	ClientSecret = "the secret: of the console"
	Olga         = "olga@example.org"
)

// Product is how a product behaves where products differ.
type Product struct {
	// Path is the path of the issuer, and TokenPath that of its token endpoint.
	Path, TokenPath string
	// Scopes are the scopes that it knows. It refuses all others.
	Scopes []string
	// Offline means that it gives refresh tokens only for the scope offline_access.
	Offline bool
	// Once means that it accepts a refresh token only once, and ends the session if one comes again.
	Once bool
	// Life is how long an ID token is valid.
	Life time.Duration
	// Long is how long a refresh token is, bytes.
	Long int
	// Revokes means that it has an endpoint that revokes tokens.
	Revokes bool
}

// Products returns the products by name, each as its documentation describes it:
// Keycloak, https://www.keycloak.org/docs/latest/server_admin/#_timeouts, with "Revoke Refresh Token";
// Entra ID, https://learn.microsoft.com/en-us/entra/identity-platform/v2-oauth2-auth-code-flow and refresh-tokens;
// Dex, https://dexidp.io/docs/configuration/tokens/;
// Authentik, https://docs.goauthentik.io/add-secure-apps/providers/oauth2/.
func Products() map[string]Product {
	usual := []string{"openid", "email", "profile"}
	return map[string]Product{
		"Keycloak": { //nolint:gosec // addresses, not credentials
			Path: "/realms/gis", TokenPath: "/realms/gis/protocol/openid-connect/token", Scopes: append(usual, "offline_access", "roles"),
			Once: true, Life: 5 * time.Minute, Long: 800, Revokes: true,
		},
		"Entra ID": { //nolint:gosec // addresses, not credentials
			Path: "/tenant/v2.0", TokenPath: "/tenant/oauth2/v2.0/token", Scopes: append(usual, "offline_access"),
			Offline: true, Life: time.Hour, Long: 1700,
		},
		"Dex": {
			Path: "/dex", TokenPath: "/dex/token", Scopes: append(usual, "groups", "offline_access"),
			Offline: true, Once: true, Life: 24 * time.Hour, Long: 70,
		},
		"Authentik": {
			Path: "/application/o/honua/", TokenPath: "/application/o/token/", Scopes: append(usual, "offline_access"),
			Offline: true, Once: true, Life: 5 * time.Minute, Long: 128, Revokes: true,
		},
	}
}

// Issuer is an OpenID Connect issuer on loopback.
type Issuer struct {
	Product
	// URL is the issuer's address, as its tokens spell it.
	URL string

	t      testing.TB
	now    func() time.Time
	key    jose.JSONWebKey
	server *httptest.Server

	mu sync.Mutex
	// codes has the requests of unfinished sign-ins.
	codes map[string]url.Values
	// refresh has the refresh tokens that were given; false means that one was used or revoked.
	refresh map[string]bool
	blocked bool
	renewed int
	subject string
	alter   func(answer map[string]any) (status int)
	// access is the newest access token, info the answer of UserInfo, and withheld the claims that ID tokens lack.
	access   string
	info     map[string]any
	withheld []string
}

// New starts an issuer with the clock now. It ends with the test.
func New(t testing.TB, product Product, now func() time.Time) *Issuer {
	t.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	i := &Issuer{
		Product: product, t: t, now: now, key: jose.JSONWebKey{Key: private, KeyID: "k1", Algorithm: "ES256", Use: "sig"},
		codes: map[string]url.Values{}, refresh: map[string]bool{}, subject: "1234",
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+strings.TrimSuffix(product.Path, "/")+"/.well-known/openid-configuration", i.describe)
	mux.HandleFunc("GET /keys", func(w http.ResponseWriter, _ *http.Request) {
		i.answer(w, http.StatusOK, map[string]any{"keys": []any{i.key.Public()}})
	})
	mux.HandleFunc("GET /authorize", i.authorize)
	mux.HandleFunc("POST "+product.TokenPath, i.token)
	mux.HandleFunc("POST /revoke", i.revoke)
	mux.HandleFunc("GET /userinfo", i.userInfo)
	mux.HandleFunc("POST /device", i.device)
	mux.HandleFunc("GET /activate", i.activate)
	i.server = httptest.NewServer(mux)
	t.Cleanup(i.server.Close)
	i.URL = i.server.URL + product.Path
	return i
}

// Block makes the issuer refuse its user from now on.
func (i *Issuer) Block() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.blocked = true
}

// Become makes the issuer give ID tokens for another subject from now on.
func (i *Issuer) Become(subject string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.subject = subject
}

// Alter lets a function change what the issuer answers with tokens, and choose the status.
func (i *Issuer) Alter(alter func(answer map[string]any) (status int)) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.alter = alter
}

// Renewed returns how often somebody asked with a refresh token, and how many of those that were given are still valid.
func (i *Issuer) Renewed() (asked, valid int) {
	i.mu.Lock()
	defer i.mu.Unlock()
	for _, usable := range i.refresh {
		if usable {
			valid++
		}
	}
	return i.renewed, valid
}

// SignIn does what a browser does at the issuer: it opens the page, the user agrees, and the browser is sent back to the
// address that SignIn returns.
func (i *Issuer) SignIn(page string) (back string) {
	i.t.Helper()
	browser := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	answer, err := browser.Get(page) //nolint:noctx // the issuer ends with the test
	if err != nil {
		i.t.Fatal(err)
	}
	defer answer.Body.Close()
	return answer.Header.Get("Location")
}

func (i *Issuer) answer(w http.ResponseWriter, status int, document any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(document) // the client may be gone
}

func (i *Issuer) describe(w http.ResponseWriter, _ *http.Request) {
	document := map[string]any{
		"issuer": i.URL, "authorization_endpoint": i.server.URL + "/authorize", "token_endpoint": i.server.URL + i.TokenPath,
		"jwks_uri": i.server.URL + "/keys", "scopes_supported": i.Scopes, "id_token_signing_alg_values_supported": []string{"ES256"},
		"userinfo_endpoint": i.server.URL + "/userinfo", "device_authorization_endpoint": i.server.URL + "/device",
		"response_types_supported": []string{"code"}, "code_challenge_methods_supported": []string{"S256"},
		"token_endpoint_auth_methods_supported": []string{"client_secret_post", "client_secret_basic"},
	}
	if i.Revokes {
		document["revocation_endpoint"] = i.server.URL + "/revoke"
	}
	i.answer(w, http.StatusOK, document)
}

func (i *Issuer) authorize(w http.ResponseWriter, r *http.Request) {
	asked := r.URL.Query()
	back := url.Values{"state": {asked.Get("state")}}
	i.mu.Lock()
	defer i.mu.Unlock()
	switch {
	case slices.ContainsFunc(strings.Fields(asked.Get("scope")), func(s string) bool { return !slices.Contains(i.Scopes, s) }):
		back.Set("error", "invalid_scope")
	case i.blocked:
		back.Set("error", "access_denied")
	default:
		code := rand.Text()
		i.codes[code] = asked
		back.Set("code", code)
	}
	http.Redirect(w, r, asked.Get("redirect_uri")+"?"+back.Encode(), http.StatusFound) //nolint:gosec // the test's own address
}

func (i *Issuer) token(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	id, secret, _ := r.BasicAuth()
	id, _ = url.QueryUnescape(id)
	if r.PostFormValue("client_id") == CLIClientID {
		id = CLIClientID
	} else if id != ClientID || secret != url.QueryEscape(ClientSecret) {
		i.answer(w, http.StatusUnauthorized, map[string]any{"error": "invalid_client"})
		return
	}
	nonce := ""
	offline := true
	switch r.PostFormValue("grant_type") {
	case "authorization_code":
		asked, known := i.codes[r.PostFormValue("code")]
		delete(i.codes, r.PostFormValue("code"))
		challenge := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
		if !known || asked.Get("code_challenge") != base64.RawURLEncoding.EncodeToString(challenge[:]) {
			i.answer(w, http.StatusBadRequest, map[string]any{"error": "invalid_grant"})
			return
		}
		nonce = asked.Get("nonce")
		offline = !i.Offline || slices.Contains(strings.Fields(asked.Get("scope")), "offline_access")
	case "urn:ietf:params:oauth:grant-type:device_code":
		if i.codes[r.PostFormValue("device_code")] == nil {
			i.answer(w, http.StatusBadRequest, map[string]any{"error": "authorization_pending"})
			return
		}
	case "refresh_token":
		i.renewed++
		used := r.PostFormValue("refresh_token")
		if !i.refresh[used] || i.blocked {
			clear(i.refresh) // a token that comes twice may be stolen
			i.answer(w, http.StatusBadRequest, map[string]any{"error": "invalid_grant"})
			return
		}
		i.refresh[used] = !i.Once
	}
	i.access = rand.Text()
	answer := map[string]any{"access_token": i.access, "token_type": "Bearer", "expires_in": 300, "id_token": i.idToken(id, nonce)}
	if offline {
		next := (rand.Text() + strings.Repeat("x", i.Long))[:i.Long]
		i.refresh[next] = true
		answer["refresh_token"] = next
	}
	status := http.StatusOK
	if i.alter != nil {
		status = i.alter(answer)
	}
	i.answer(w, status, answer)
}

func (i *Issuer) revoke(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	delete(i.refresh, r.PostFormValue("token"))
	w.WriteHeader(http.StatusOK)
}

// idToken returns an ID token for the user.
func (i *Issuer) idToken(client, nonce string) string {
	claims := map[string]any{"aud": client, "sub": i.subject, "email": Olga, "groups": []string{"gis", "everybody"}}
	if nonce != "" {
		claims["nonce"] = nonce
	}
	for _, name := range i.withheld {
		delete(claims, name)
	}
	return i.Sign(claims)
}

// Sign returns a token with these claims, and with the issuer and the times unless they are among them.
func (i *Issuer) Sign(given map[string]any) string {
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: i.key}, nil)
	if err != nil {
		i.t.Error(err)
		return ""
	}
	now := i.now()
	claims := map[string]any{"iss": i.URL, "iat": now.Unix(), "exp": now.Add(i.Life).Unix()}
	maps.Copy(claims, given)
	payload, err := json.Marshal(claims)
	if err != nil {
		i.t.Error(err)
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		i.t.Error(err)
		return ""
	}
	token, err := signed.CompactSerialize()
	if err != nil {
		i.t.Error(err)
	}
	return token
}
