package auth_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
)

// The check names what does not fit between the settings and the issuer's documents, and nothing else.
func TestIssuerIsExamined(t *testing.T) {
	keycloak := authtest.New(t, authtest.Products()["Keycloak"], time.Now)
	strict := authtest.Products()["Dex"]
	strict.Scopes = []string{"openid", "email"}
	dex := authtest.New(t, strict, time.Now)
	for name, test := range map[string]struct {
		config auth.OIDCConfig
		want   string
	}{
		"all fits":          {auth.OIDCConfig{Issuer: keycloak.URL, ClientID: authtest.ClientID}, ""},
		"another spelling":  {auth.OIDCConfig{Issuer: keycloak.URL + "/", Audience: "honua"}, "Issuer"},
		"other signatures":  {auth.OIDCConfig{Issuer: keycloak.URL, Audience: "honua", Algorithms: []string{"RS256"}}, "Algorithms"},
		"no refresh tokens": {auth.OIDCConfig{Issuer: dex.URL, ClientID: authtest.ClientID}, "ClientId"},
		"no issuer":         {auth.OIDCConfig{Issuer: keycloak.URL + "/nowhere", Audience: "honua"}, "Issuer"},
	} {
		issuer, err := auth.NewOIDC(test.config)
		if err != nil {
			t.Fatal(err)
		}
		var keys []string
		found := issuer.Examine(t.Context(), true)
		for _, f := range found {
			keys = append(keys, f.Key)
		}
		if strings.Join(keys, " ") != test.want {
			t.Errorf("%s: %+v", name, found)
		}
	}
}

func TestGroupsMayBeListedOnlyAsAScope(t *testing.T) {
	for scope, warns := range map[string]bool{"groups": false, "profile": true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer": "http://%s", "jwks_uri": "http://%[1]s/keys",
				"claims_supported": ["sub", "email"], "scopes_supported": ["openid", %q]}`, r.Host, scope)
		}))
		t.Cleanup(server.Close)
		issuer, err := auth.NewOIDC(auth.OIDCConfig{Issuer: server.URL, Audience: "honua"})
		if err != nil {
			t.Fatal(err)
		}
		found := issuer.Examine(t.Context(), true)
		if slices.ContainsFunc(found, func(f auth.Finding) bool { return f.Key == "GroupsClaim" }) != warns {
			t.Errorf("with the scope %s: %+v", scope, found)
		}
	}
}
