package auth

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	jose "github.com/go-jose/go-jose/v4"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/internal/network/login"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// provider is a local OpenID Connect provider.
type provider struct {
	t      *testing.T
	server *httptest.Server

	mu   sync.Mutex
	keys []jose.JSONWebKey
	// foreign are additional published keys of other kinds.
	foreign []string
	// asked counts how often the keys were fetched.
	asked int
	down  bool
	// exchange answers at the token endpoint.
	exchange func(form url.Values) (body any)
}

func newProvider(t *testing.T) *provider {
	t.Helper()
	p := &provider{t: t}
	mux := http.NewServeMux()
	mux.HandleFunc("/.well-known/openid-configuration", func(w http.ResponseWriter, _ *http.Request) {
		p.answer(w, map[string]any{"issuer": p.server.URL, "jwks_uri": p.server.URL + "/keys", "authorization_endpoint": p.server.URL + "/a", "token_endpoint": p.server.URL + "/t"})
	})
	mux.HandleFunc("/keys", func(w http.ResponseWriter, _ *http.Request) {
		p.mu.Lock()
		p.asked++
		public := map[string][]any{"keys": {}}
		for _, text := range p.foreign {
			public["keys"] = append(public["keys"], json.RawMessage(text))
		}
		for _, k := range p.keys {
			public["keys"] = append(public["keys"], k.Public())
		}
		p.mu.Unlock()
		p.answer(w, public)
	})
	mux.HandleFunc("/t", func(w http.ResponseWriter, r *http.Request) {
		if err := r.ParseForm(); err != nil {
			t.Error(err)
		}
		p.answer(w, p.exchange(r.PostForm))
	})
	// One test closes the server and keeps sending requests to its port. Reserve the port, so that no other test's server
	// can take it over and receive them.
	p.server = &httptest.Server{Listener: testports.Listen(t), Config: &http.Server{Handler: mux}}
	p.server.Start()
	t.Cleanup(p.server.Close)
	return p
}

func (p *provider) answer(w http.ResponseWriter, body any) {
	p.mu.Lock()
	down := p.down
	p.mu.Unlock()
	if down {
		http.Error(w, "down", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(body)
}

func (p *provider) newKey(id, algorithm string) jose.JSONWebKey {
	p.t.Helper()
	var private crypto.Signer
	var err error
	if strings.HasPrefix(algorithm, "ES") {
		private, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	} else {
		private, err = rsa.GenerateKey(rand.Reader, 2048)
	}
	if err != nil {
		p.t.Fatal(err)
	}
	return jose.JSONWebKey{Key: private, KeyID: id, Algorithm: algorithm, Use: "sig"}
}

func (p *provider) publish(keys ...jose.JSONWebKey) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.keys = keys
}

func (p *provider) fetched() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.asked
}

func (p *provider) sign(key jose.JSONWebKey, claims map[string]any) string {
	p.t.Helper()
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, nil)
	if err != nil {
		p.t.Fatal(err)
	}
	body, err := json.Marshal(claims)
	if err != nil {
		p.t.Fatal(err)
	}
	signed, err := signer.Sign(body)
	if err != nil {
		p.t.Fatal(err)
	}
	token, err := signed.CompactSerialize()
	if err != nil {
		p.t.Fatal(err)
	}
	return token
}

var moment = time.Date(2026, 11, 22, 8, 0, 0, 0, time.UTC)

func (p *provider) claims(alter func(map[string]any)) map[string]any {
	claims := map[string]any{
		"iss": p.server.URL, "aud": "honua", "sub": "1234", "email": "olga@example.org", "email_verified": true,
		"iat": moment.Add(-time.Minute).Unix(), "exp": moment.Add(time.Hour).Unix(), "groups": []string{"gis-approvers"},
	}
	if alter != nil {
		alter(claims)
	}
	return claims
}

func (p *provider) verifier(now *time.Time, alter func(*OIDCConfig)) *OIDC {
	p.t.Helper()
	c := OIDCConfig{Issuer: p.server.URL, Audience: "honua", Now: func() time.Time { return *now }}
	if alter != nil {
		alter(&c)
	}
	o, err := NewOIDC(c)
	if err != nil {
		p.t.Fatal(err)
	}
	return o
}

func TestOIDCChecks(t *testing.T) {
	p := newProvider(t)
	key := p.newKey("k1", "RS256")
	elliptic := p.newKey("k2", "ES256")
	p.publish(key, elliptic)
	stranger := p.newKey("k1", "RS256")
	secret := jose.JSONWebKey{Key: []byte("0123456789abcdef0123456789abcdef"), KeyID: "k1", Algorithm: "HS256"}
	// A verifier that trusts the algorithm named in the token would use the public key as a shared secret and accept
	// this token.
	modulus, err := x509.MarshalPKIXPublicKey(key.Public().Key)
	if err != nil {
		t.Fatal(err)
	}
	public := jose.JSONWebKey{Key: pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: modulus}), KeyID: "k1", Algorithm: "HS256"}
	set := func(name string, value any) func(map[string]any) {
		return func(claims map[string]any) {
			claims[name] = value
			if value == nil {
				delete(claims, name)
			}
		}
	}
	tests := map[string]struct {
		token string
		ok    bool
	}{
		"good":                 {p.sign(key, p.claims(nil)), true},
		"ES256":                {p.sign(elliptic, p.claims(nil)), true},
		"one of two audiences": {p.sign(key, p.claims(set("aud", []string{"other", "honua"}))), true},
		"another audience":     {p.sign(key, p.claims(set("aud", "other"))), false},
		"another issuer":       {p.sign(key, p.claims(set("iss", "https://other.example.org"))), false},
		"expired":              {p.sign(key, p.claims(set("exp", moment.Add(-time.Second).Unix()))), false},
		"without end":          {p.sign(key, p.claims(set("exp", nil))), false},
		"not yet":              {p.sign(key, p.claims(set("nbf", moment.Add(time.Hour).Unix()))), false},
		"signed by another":    {p.sign(stranger, p.claims(nil)), false},
		"nobody":               {p.sign(key, p.claims(set("email", nil))), false},
		"unverified email":     {p.sign(key, p.claims(set("email_verified", false))), false},
		"unverified, as text":  {p.sign(key, p.claims(set("email_verified", "false"))), false},
		"verified, as text":    {p.sign(key, p.claims(set("email_verified", "True"))), true},
		"verified, as number":  {p.sign(key, p.claims(set("email_verified", 1))), true},
		"unverified, as 0":     {p.sign(key, p.claims(set("email_verified", 0))), false},
		"verified is empty":    {p.sign(key, p.claims(set("email_verified", ""))), false},
		"verified is a list":   {p.sign(key, p.claims(set("email_verified", []bool{true}))), false},
		"unverified at Entra":  {p.sign(key, p.claims(set("xms_edov", "0"))), false},
		"verified at Entra":    {p.sign(key, p.claims(set("xms_edov", "1"))), true},
		"verified is unsaid":   {p.sign(key, p.claims(set("email_verified", nil))), true},
		"public key as secret": {p.sign(public, p.claims(nil)), false},
		"symmetric":            {p.sign(secret, p.claims(nil)), false},
		"algorithm none":       {"eyJhbGciOiJub25lIn0.e30.", false},
		"garbage":              {"a.b.c", false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			now := moment
			claims, err := p.verifier(&now, nil).Verify(t.Context(), test.token)
			if test.ok && (err != nil || claims.Identity != "olga@example.org" || len(claims.Groups) != 1) {
				t.Errorf("%+v, %v", claims, err)
			}
			if !test.ok && !errors.Is(err, ErrJWT) {
				t.Errorf("%+v, %v", claims, err)
			}
			if err != nil && strings.Contains(err.Error(), test.token) {
				t.Error("the error quotes the token")
			}
		})
	}
}

// A new key of the issuer is accepted. A key that the issuer has revoked is accepted only for a short time.
func TestOIDCKeysRotate(t *testing.T) {
	p := newProvider(t)
	now := moment
	old := p.newKey("old", "RS256")
	fresh := p.newKey("fresh", "RS256")
	p.publish(old)
	o := p.verifier(&now, nil)
	verify := func(key jose.JSONWebKey) error {
		t.Helper()
		_, err := o.Verify(t.Context(), p.sign(key, p.claims(nil)))
		return err
	}
	if err := verify(old); err != nil {
		t.Fatal(err)
	}
	if err := verify(fresh); !errors.Is(err, ErrJWT) {
		t.Errorf("a key that was not published: %v", err)
	}
	p.publish(fresh)
	now = now.Add(issuerPause)
	if err := verify(fresh); err != nil {
		t.Errorf("the new key: %v", err)
	}
	now = now.Add(keysKept)
	if err := verify(old); !errors.Is(err, ErrJWT) {
		t.Errorf("the key that was withdrawn: %v", err)
	}
}

// Tokens with invented key ids do not make this node ask the issuer each time.
func TestOIDCIsNotAskedAtWill(t *testing.T) {
	p := newProvider(t)
	now := moment
	key := p.newKey("k1", "RS256")
	invented := p.newKey("invented", "RS256")
	p.publish(key)
	o := p.verifier(&now, nil)
	for range 50 {
		if _, err := o.Verify(t.Context(), p.sign(invented, p.claims(nil))); !errors.Is(err, ErrJWT) {
			t.Fatal(err)
		}
	}
	if p.fetched() > 1 {
		t.Errorf("the issuer was asked %d times", p.fetched())
	}
	if _, err := o.Verify(t.Context(), p.sign(key, p.claims(nil))); err != nil {
		t.Errorf("a good token suffers: %v", err)
	}
}

// While the issuer is down, tokens are accepted only if its keys are already known.
func TestOIDCWithoutIssuer(t *testing.T) {
	p := newProvider(t)
	now := moment
	key := p.newKey("k1", "RS256")
	p.publish(key)
	p.down = true
	o := p.verifier(&now, nil)
	token := p.sign(key, p.claims(nil))
	if _, err := o.Verify(t.Context(), token); !errors.Is(err, ErrJWT) {
		t.Fatal(err)
	}
	p.mu.Lock()
	p.down = false
	p.mu.Unlock()
	now = now.Add(issuerPause)
	if _, err := o.Verify(t.Context(), token); err != nil {
		t.Fatal(err)
	}
	p.server.Close()
	now = now.Add(keysKept)
	if _, err := o.Verify(t.Context(), token); err != nil {
		t.Errorf("the issuer went down: %v", err)
	}
}

// A key of an unknown kind does not affect the other keys.
func TestOIDCForeignKeys(t *testing.T) {
	p := newProvider(t)
	now := moment
	key := p.newKey("k1", "RS256")
	p.publish(key)
	p.foreign = []string{
		`{"kty":"AKP","alg":"ML-DSA-65","kid":"next","pub":"AAAA"}`, `{"kty":"OKP","crv":"Ed448","kid":"448","x":"AAAA"}`,
		`{"kty":"EC","crv":"secp256k1","kid":"k1","x":"AA","y":"AA"}`, `{"kty":"RSA","kid":"half"}`, `{"kid":"none"}`, `7`,
	}
	if _, err := p.verifier(&now, nil).Verify(t.Context(), p.sign(key, p.claims(nil))); err != nil {
		t.Error(err)
	}
}

// The error for a refused token says which check failed.
func TestOIDCReasons(t *testing.T) {
	p := newProvider(t)
	key := p.newKey("k1", "RS256")
	forged := p.newKey("k1", "RS256")
	unknown := p.newKey("k2", "RS256")
	p.publish(key)
	with := func(name string, value any) string {
		return p.sign(key, p.claims(func(claims map[string]any) { claims[name] = value }))
	}
	for want, token := range map[string]string{
		"signature is not right":        p.sign(forged, p.claims(nil)),
		"key that the issuer does not":  p.sign(unknown, p.claims(nil)),
		"expired at 2026-11-22T07:59:5": with("exp", moment.Add(-time.Second).Unix()),
		"claim iss":                     with("iss", "https://other.example.org"),
		"claim aud":                     with("aud", "other"),
		"not valid yet":                 with("nbf", moment.Add(time.Hour).Unix()),
		"email verified":                with("email_verified", "false"),
	} {
		now := moment
		if _, err := p.verifier(&now, nil).Verify(t.Context(), token); !errors.Is(err, ErrJWT) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	now := moment
	log := &bytes.Buffer{}
	o := p.verifier(&now, func(c *OIDCConfig) { c.Logger = slog.New(slog.NewTextHandler(log, nil)) })
	p.publish()
	if _, err := o.Verify(t.Context(), p.sign(key, p.claims(nil))); !errors.Is(err, errNoKeys) || !strings.Contains(log.String(), "none of its 0 keys") {
		t.Errorf("%v, logged %s", err, log)
	}
}

// Tokens with many groups work. If the issuer leaves the groups out because there are too many, the error says so.
func TestOIDCManyGroups(t *testing.T) {
	p := newProvider(t)
	now := moment
	key := p.newKey("k1", "RS256")
	p.publish(key)
	r := newRig(t)
	r.config.OIDC = p.verifier(&now, nil)
	r.roles.Store(&Roles{Groups: map[string]Grants{"last": {"production": admin.Approver}}})
	groups := []any{7, nil}
	for i := range 1000 {
		groups = append(groups, fmt.Sprintf("5f3c1f5e-0000-4000-8000-%012d", i))
	}
	token := p.sign(key, p.claims(func(c map[string]any) { c["groups"] = append(groups, "last") }))
	identity, err := r.Identify(shown(token, nil))
	if err != nil || identity.RoleIn("production") != admin.Approver || !slices.Equal(identity.Groups, []string{"last"}) {
		t.Errorf("%+v, %v", identity, err)
	}
	if identity.UnmatchedGroups != nil {
		t.Errorf("a group has matched, but these are reported: %v", identity.UnmatchedGroups)
	}
	token = p.sign(key, p.claims(func(c map[string]any) { c["groups"] = append([]any{"/last"}, groups...) }))
	identity, err = r.Identify(shown(token, nil))
	if err != nil || len(identity.Groups) > 0 || len(identity.UnmatchedGroups) != 10 || identity.UnmatchedGroups[0] != "/last" {
		t.Errorf("with Keycloak's full group path: %+v, %v", identity, err)
	}
	for name, value := range map[string]any{"_claim_names": map[string]string{"groups": "src1"}, "hasgroups": true} {
		token := p.sign(key, p.claims(func(c map[string]any) {
			delete(c, "groups")
			c[name] = value
			c["_claim_sources"] = map[string]any{"src1": map[string]string{"endpoint": "https://graph.example.org"}}
		}))
		if _, err := r.Identify(shown(token, nil)); !errors.Is(err, ErrJWT) || !strings.Contains(err.Error(), "more groups") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOIDCConfig(t *testing.T) {
	for _, c := range []OIDCConfig{{}, {Issuer: "https://x"}, {Issuer: "https://x", Audience: "y", Algorithms: []string{"HS256"}}} {
		if _, err := NewOIDC(c); !errors.Is(err, ErrConfig) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// Invalid tokens of any kind are refused with ErrJWT.
func FuzzVerify(f *testing.F) {
	for _, seed := range []string{"", "a.b.c", "eyJhbGciOiJub25lIn0.e30.", "eyJhbGciOiJSUzI1NiJ9.e30.AAAA", "..", "e30.e30.e30"} {
		f.Add(seed)
	}
	now := moment
	o, err := NewOIDC(OIDCConfig{Issuer: "http://127.0.0.1:1", Audience: "honua", Now: func() time.Time { return now }})
	if err != nil {
		f.Fatal(err)
	}
	o.tried = now // so that the issuer is not asked
	f.Fuzz(func(t *testing.T, token string) {
		if claims, err := o.Verify(t.Context(), token); !errors.Is(err, ErrJWT) {
			t.Errorf("%q is accepted as %+v: %v", token, claims, err)
		}
	})
}

// Claims of any type are read or ignored.
func FuzzClaims(f *testing.F) {
	for _, seed := range []string{`"a"`, `["a","b"]`, `{}`, `null`, `[1]`, `[["a"]]`, `"`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		if texts := textsClaim(raw); slices.Contains(texts, "") {
			t.Errorf("a group without a name: %q", texts)
		}
	})
}

func TestSettingsOfAnIssuer(t *testing.T) {
	for name, c := range map[string]OIDCConfig{
		"no issuer":                  {Audience: "honua"},
		"no audience":                {Issuer: "https://id.example.org"},
		"the second algorithm wrong": {Issuer: "https://id.example.org", Audience: "honua", Algorithms: []string{"RS256", "none"}},
	} {
		if _, err := NewOIDC(c); !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Keys count only if the issuer says that its answer is good.
func TestKeysOfAFailingIssuer(t *testing.T) {
	key := newProvider(t).newKey("k", "ES256")
	status := http.StatusOK
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(map[string]any{"keys": []any{key.Public()}})
	}))
	t.Cleanup(server.Close)
	keys := &keySet{url: server.URL, client: server.Client(), now: time.Now, log: slog.New(slog.DiscardHandler)}
	if found, err := keys.fetch(t.Context()); err != nil || len(found) != 1 {
		t.Fatal(found, err)
	}
	status = http.StatusBadGateway
	if found, err := keys.fetch(t.Context()); err == nil {
		t.Errorf("%d keys of an answer with status 502 are accepted", len(found))
	}
}

// An issuer that does not answer is not asked again at once, however many tokens come.
func TestUnreachableIssuerIsLeftAlone(t *testing.T) {
	p := newProvider(t)
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked++
		http.Error(w, "down", http.StatusServiceUnavailable)
	}))
	t.Cleanup(server.Close)
	now := moment
	o, err := NewOIDC(OIDCConfig{Issuer: server.URL, Audience: "honua", Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	token := p.sign(p.newKey("k", "ES256"), map[string]any{})
	for range 3 {
		if _, err := o.Verify(t.Context(), token); !errors.Is(err, ErrJWT) {
			t.Fatal(err)
		}
	}
	if asked != 1 {
		t.Errorf("it was asked %d times", asked)
	}
	now = now.Add(issuerPause)
	if _, err := o.Verify(t.Context(), token); !errors.Is(err, ErrJWT) || asked != 2 {
		t.Errorf("later it was asked %d times: %v", asked, err)
	}
}

func TestWhyAClaimIsRefused(t *testing.T) {
	o, err := NewOIDC(OIDCConfig{Issuer: "https://id.example.org", Audience: "honua"})
	if err != nil {
		t.Fatal(err)
	}
	if reason := o.reason([]byte(`{"iss": 1, "aud": "honua"}`), errors.New("refused")); !strings.Contains(reason.Error(), "not readable") {
		t.Errorf("claims of wrong types: %v", reason)
	}
	// The groups are there, so none were left out, whatever else the token says.
	if o.groupsOmitted(map[string]json.RawMessage{"groups": json.RawMessage(`["a"]`), "hasgroups": json.RawMessage("true")}) {
		t.Error("groups that are in the token count as left out")
	}
}

// A token without an audience is for nobody, also where the settings name no client.
func TestWhomATokenIsFor(t *testing.T) {
	o, err := NewOIDC(OIDCConfig{Issuer: "https://id.example.org", Audience: "honua"})
	if err != nil {
		t.Fatal(err)
	}
	for audience, want := range map[string]bool{"honua": true, "other": false, "": false} {
		if o.forUs([]string{audience}) != want {
			t.Errorf("for %q: %t", audience, !want)
		}
	}
	if reason := o.reason([]byte(`{"iss":"https://id.example.org","aud":"other"}`), errors.New("refused")); !errors.Is(reason, errAudience) {
		t.Errorf("the reason is %v", reason)
	}
}

// What an issuer says counts only with the status that says so, whatever else it sends.
func TestDocumentsOfAFailingIssuer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadGateway)
		_, _ = w.Write([]byte(`{"issuer":"x"}`))
	}))
	t.Cleanup(server.Close)
	o, err := NewOIDC(OIDCConfig{Issuer: server.URL, Audience: "honua"})
	if err != nil {
		t.Fatal(err)
	}
	if found := o.Examine(t.Context(), false); len(found) != 1 || !strings.Contains(found[0].Message, "502") {
		t.Errorf("%+v", found)
	}
	s := o.SignIn("client", func() (string, error) { return "", nil })
	o.keys = &keySet{}
	o.about.Revocation = server.URL
	if err := s.revoke(t.Context(), "token"); err == nil || !strings.Contains(err.Error(), "502") {
		t.Errorf("revoking: %v", err)
	}
}

func TestEitherClaimCanCallAnEmailUnverified(t *testing.T) {
	if emailVerified(claimSet{"email_verified": json.RawMessage("true"), "xms_edov": json.RawMessage("false")}) {
		t.Error("only the first claim counts")
	}
}

func TestTokenOfTheCommandLineIsForUs(t *testing.T) {
	if o := (&OIDC{config: OIDCConfig{ClientID: "console", CLIClientID: "cli"}}); !o.forUs([]string{"other", "cli"}) || o.forUs([]string{"other", ""}) {
		t.Error("the client of the command line is not accepted, or another one is")
	}
}

func TestWhatTheUserInfoEndpointMayAnswer(t *testing.T) {
	const (
		asked       = "asked"
		unavailable = "unavailable"
		refused     = "refused"
	)
	for name, test := range map[string]struct {
		access, subject string
		status          int
		want            string
	}{
		"all is well": {"token", "ada", http.StatusOK, asked}, "no access token": {"", "ada", http.StatusOK, ""}, "no subject": {"token", "", http.StatusOK, refused},
		"down": {"token", "ada", http.StatusBadGateway, unavailable}, "busy": {"token", "ada", http.StatusTooManyRequests, unavailable},
		"forbidden": {"token", "ada", http.StatusForbidden, refused},
	} {
		calls := 0
		now := time.Unix(0, 0)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			calls++
			w.WriteHeader(test.status)
			fmt.Fprintf(w, `{"sub": %q, "groups": ["gis"]}`, test.subject)
		}))
		t.Cleanup(server.Close)
		o := &OIDC{
			config: OIDCConfig{IdentityClaim: "sub", GroupsClaim: "groups", Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler)},
			client: server.Client(), about: login.Document{UserInfo: server.URL}, userInfo: lru.New[[sha256.Size]byte, cachedUserInfo](1, 1<<10),
		}
		got := ""
		for _, after := range []time.Duration{0, time.Minute - 1, 1} {
			now = now.Add(after)
			claims := claimSet{"sub": json.RawMessage(strconv.Quote(test.subject))}
			err := o.askUserInfo(t.Context(), claims, test.access, time.Minute)
			switch {
			case errors.Is(err, ErrIssuerUnavailable):
				got = unavailable
			case err != nil:
				got = refused
			case claims["groups"] != nil:
				got = asked
			}
		}
		if got != test.want || (got == asked && calls != 2) {
			t.Errorf("%s: %q, after %d calls", name, got, calls)
		}
	}
}

func TestUserInfoIsNotAskedWithoutTLSOrForOmittedGroups(t *testing.T) {
	o := &OIDC{config: OIDCConfig{IdentityClaim: "sub", GroupsClaim: "groups"}, about: login.Document{UserInfo: "http://issuer.invalid/userinfo"}}
	claims := claimSet{"sub": json.RawMessage(`"ada"`), "hasgroups": json.RawMessage("true"), "email_verified": json.RawMessage("false")}
	if err := o.askUserInfo(t.Context(), claims, "token", 0); err != nil || o.lacksGroups(claims) {
		t.Errorf("the groups are lacking: %t, %v", o.lacksGroups(claims), err)
	}
	if got, err := o.claims(claims); err != nil || !got.GroupsOmitted {
		t.Errorf("an email that names nobody need not be verified: %+v, %v", got, err)
	}
}

// I38: a node whose own clock is behind accepts no expired token.
func TestOIDCTokenExpiresByExpiryTime(t *testing.T) {
	p := newProvider(t)
	own := moment.AddDate(0, 0, -1)
	key := p.newKey("k1", "RS256")
	p.publish(key)
	for age, valid := range map[time.Duration]bool{0: true, 2 * time.Hour: false} {
		o := p.verifier(&own, func(c *OIDCConfig) { c.ExpiryTime = func() time.Time { return moment.Add(age) } })
		if _, err := o.Verify(t.Context(), p.sign(key, p.claims(nil))); (err == nil) != valid {
			t.Errorf("a token for an hour, after %s: %v", age, err)
		}
	}
}
