package auth

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/honua-io/honua-gitops/internal/network/login"
)

const redirect = "https://honua.example.org/ui/login/callback"

// TestSignIn does what a browser does: it opens the issuer's page and comes back with a code.
func TestSignIn(t *testing.T) {
	p := newProvider(t)
	key := p.newKey("k1", "ES256")
	p.publish(key)
	issuer, err := NewOIDC(OIDCConfig{Issuer: p.server.URL, Audience: "honua", Now: func() time.Time { return moment }})
	if err != nil {
		t.Fatal(err)
	}
	signIn := issuer.SignIn("console", func() (string, error) { return "the-secret", nil })
	proof := NewProof()
	address, err := signIn.Address(t.Context(), redirect, proof)
	if err != nil {
		t.Fatal(err)
	}
	page, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	asked := page.Query()
	sum := sha256.Sum256([]byte(proof.Verifier))
	for name, want := range map[string]string{
		"client_id": "console", "redirect_uri": redirect, "response_type": "code", "state": proof.State, "nonce": proof.Nonce,
		"code_challenge": base64.RawURLEncoding.EncodeToString(sum[:]), "code_challenge_method": "S256",
	} {
		if asked.Get(name) != want {
			t.Errorf("%s is %q, want %q", name, asked.Get(name), want)
		}
	}
	if strings.Contains(address, proof.Verifier) || strings.Contains(address, "the-secret") {
		t.Errorf("the address shows what only the node may know: %s", address)
	}

	nonce := proof.Nonce
	p.exchange = func(form url.Values) any {
		if form.Get("code") != "the-code" || form.Get("code_verifier") != proof.Verifier || form.Get("redirect_uri") != redirect {
			t.Errorf("the issuer is asked with %v", form)
		}
		token := p.sign(key, p.claims(func(c map[string]any) { c["nonce"] = nonce }))
		return map[string]any{"access_token": "a", "token_type": "Bearer", "id_token": token}
	}
	token, err := signIn.Token(t.Context(), redirect, "the-code", proof)
	if err != nil {
		t.Fatal(err)
	}
	claims, err := issuer.Verify(t.Context(), token)
	if err != nil || claims.Identity != "olga@example.org" {
		t.Errorf("signed in as %+v: %v", claims, err)
	}
	nonce = "of another browser"
	if _, err := signIn.Token(t.Context(), redirect, "the-code", proof); !errors.Is(err, ErrJWT) {
		t.Errorf("a token that was made for another sign-in: %v", err)
	}
}

// Google gives a refresh token only if it is asked in its own way, and refuses scopes that it does not know.
func TestGoogleIsAskedForARefreshToken(t *testing.T) {
	const googleIssuer = "https://accounts.google.com"
	issuer, err := NewOIDC(OIDCConfig{Issuer: googleIssuer, ClientID: "console"})
	if err != nil {
		t.Fatal(err)
	}
	// as if Google had been asked already
	issuer.keys = &keySet{}
	issuer.about.Issuer = googleIssuer
	revocation := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the grant of all devices is revoked") }))
	defer revocation.Close()
	issuer.about.Revocation = revocation.URL
	if err := issuer.SignIn("console", func() (string, error) { return "", nil }).revoke(t.Context(), "token"); err != nil {
		t.Error(err)
	}
	issuer.endpoint.AuthURL = googleIssuer + "/o/oauth2/v2/auth"
	issuer.about.Scopes = []string{"openid", "email", "profile"}
	address, err := issuer.SignIn("console", func() (string, error) { return "", nil }).Address(t.Context(), redirect, NewProof())
	if err != nil {
		t.Fatal(err)
	}
	page, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	if asked := page.Query(); asked.Get("access_type") != "offline" || asked.Get("prompt") != "consent" || asked.Get("scope") != "openid email profile" {
		t.Errorf("it is asked with %v", asked)
	}
}

// The issuer's own reason is passed on if it refuses a code.
func TestRefusedCode(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadRequest)
		_, _ = w.Write([]byte(`{"error":"invalid_grant"}`))
	}))
	t.Cleanup(server.Close)
	o, err := NewOIDC(OIDCConfig{Issuer: server.URL, Audience: "honua"})
	if err != nil {
		t.Fatal(err)
	}
	o.keys = &keySet{}
	o.endpoint = oauth2.Endpoint{TokenURL: server.URL}
	s := o.SignIn("console", func() (string, error) { return "", nil })
	if _, err := s.Token(t.Context(), "https://honua.example.org/ui/login/callback", "code", Proof{}); err == nil || !strings.Contains(err.Error(), "invalid_grant") {
		t.Errorf("it says %v", err)
	}
}

func TestHowTheClientsSecretIsSentFirst(t *testing.T) {
	for methods, want := range map[string]oauth2.AuthStyle{
		"": oauth2.AuthStyleInHeader, "client_secret_post client_secret_basic": oauth2.AuthStyleInHeader, "client_secret_post": oauth2.AuthStyleInParams,
	} {
		if got := (&OIDC{about: login.Document{AuthMethods: strings.Fields(methods)}}).secretStyles("secret")[0]; got != want {
			t.Errorf("%q: %v", methods, got)
		}
	}
}

func TestOnlyASessionThatCanBeRenewedNeedsACheck(t *testing.T) {
	day := 24 * time.Hour.Milliseconds()
	for s, want := range map[*session]int64{{Until: day}: day, {Until: day, Refresh: "r"}: checkedFor.Milliseconds(), {Until: 1, Refresh: "r"}: 1} {
		if got := s.validUntil().UnixMilli(); got != want {
			t.Errorf("%+v: %d", s, got)
		}
	}
}
