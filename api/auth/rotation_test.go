package auth_test

import (
	"net/url"
	"testing"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
)

func TestClientSecretRotates(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	verifier, err := auth.NewOIDC(auth.OIDCConfig{Issuer: o.issuer.URL, Audience: "honua", ClientID: authtest.ClientID, Now: o.now})
	if err != nil {
		t.Fatal(err)
	}
	var secret string
	sessions := auth.NewSessions(auth.SessionsConfig{
		Groups: func() map[string]auth.Grants { return nil },
		SignIn: verifier.SignIn(authtest.ClientID, func() (string, error) { return secret, nil }), Now: o.now,
		Keys: func() [][]byte { return [][]byte{make([]byte, 32)} },
	})
	for _, secret = range []string{"the secret of before", authtest.ClientSecret} {
		proof := auth.NewProof()
		page, err := sessions.Address(t.Context(), callback, proof)
		if err != nil {
			t.Fatal(err)
		}
		back, err := url.Parse(o.issuer.SignIn(page))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := sessions.Begin(t.Context(), callback, back.Query().Get("code"), proof); (err == nil) != (secret == authtest.ClientSecret) {
			t.Errorf("with %q: %v", secret, err)
		}
	}
}
