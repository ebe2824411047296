package auth_test

import (
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/login"
)

func succeed[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

func authenticatorWith(t *testing.T, c auth.Config) *auth.Authenticator {
	t.Helper()
	c.Tokens = fsm.NewStore(fsm.New())
	c.Cluster = "gis"
	return succeed(auth.New(c))(t)
}

func download(t *testing.T, address string) []byte {
	t.Helper()
	answer, err := http.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	return succeed(io.ReadAll(answer.Body))(t)
}

func TestAnOutageOfUserInfoIsNotAMissingRole(t *testing.T) {
	issuer := authtest.New(t, authtest.Products()["Dex"], time.Now)
	issuer.Withhold(nil, "groups")
	client := login.Client{Issuer: issuer.URL, ID: authtest.CLIClientID, Claims: []string{"groups"}}
	token := succeed(client.WithBrowser(t.Context(), 0, func(page string) { download(t, page) }))(t).Token
	now := time.Now()
	verifier := succeed(auth.NewOIDC(auth.OIDCConfig{Issuer: issuer.URL, CLIClientID: authtest.CLIClientID, Now: func() time.Time { return now }}))(t)
	groups := map[string]auth.Grants{"gis": {"*": admin.Approver}}
	own := map[string]auth.Grants{authtest.Olga: {"*": admin.Viewer}}
	identify := func(c auth.Config) (admin.Identity, error) {
		c.OIDC = verifier
		return authenticatorWith(t, c).IdentifyReader(t.Context(), token, true)
	}

	if _, err := identify(auth.Config{Groups: groups}); !errors.Is(err, auth.ErrIssuerUnavailable) {
		t.Errorf("with roles only from groups: %v", err)
	}
	if who, err := identify(auth.Config{Groups: groups, Identities: own}); err != nil || !who.RolesIncomplete || who.RoleIn("") != admin.Viewer {
		t.Errorf("with an own role too: %+v, %v", who, err)
	}
	if who, err := identify(auth.Config{Identities: own}); err != nil || who.RolesIncomplete {
		t.Errorf("where groups have no roles: %+v, %v", who, err)
	}
	issuer.Withhold(about("1234", authtest.Olga, "gis"), "groups")
	if _, err := identify(auth.Config{Groups: groups}); !errors.Is(err, auth.ErrIssuerUnavailable) {
		t.Errorf("the issuer was asked again without a pause: %v", err)
	}
	now = now.Add(2 * time.Second)
	if who, err := identify(auth.Config{Groups: groups}); err != nil || who.RolesIncomplete || who.RoleIn("") != admin.Approver {
		t.Errorf("after the outage: %+v, %v", who, err)
	}
}

func TestASessionThatBeginsDuringAnOutageGetsItsGroupsLater(t *testing.T) {
	o := newOffice(t, authtest.Products()["Dex"])
	o.issuer.Withhold(nil, "groups")
	session := o.signIn(0)
	if claims := succeed(o.nodes[1].Verify(t.Context(), session))(t); !claims.GroupsUnavailable {
		t.Errorf("during the outage: %+v", claims)
	}
	o.issuer.Withhold(about("1234", authtest.Olga, "gis"), "groups")
	o.issuer.Alter(func(answer map[string]any) int { delete(answer, "id_token"); return http.StatusOK })
	o.pass(4 * time.Minute)
	fresh, _, err := o.nodes[1].Fresh(t.Context(), session)
	if claims, _ := o.nodes[1].Verify(t.Context(), fresh); err != nil || claims.GroupsUnavailable || len(claims.Groups) != 1 {
		t.Errorf("after the outage: %+v, %v", claims, err)
	}
}

func TestWorkloadKeysFromAFile(t *testing.T) {
	const cluster = "kubernetes/serviceaccount" // there is nothing to ask at this issuer
	file := filepath.Join(t.TempDir(), "jwks.json")
	now := time.Now()
	config := auth.OIDCConfig{Issuer: cluster, Audience: "honua", Now: func() time.Time { return now }}
	identify := func(issuer *auth.OIDC, token string) error {
		workload := auth.Workload{Name: "etl", Issuer: issuer, Claims: map[string]string{"sub": "etl"}}
		_, err := authenticatorWith(t, auth.Config{Workloads: []auth.Workload{workload}}).IdentifyReader(t.Context(), token, true)
		return err
	}
	// rotate writes a new key to the file, and returns a token that it signed.
	rotate := func() string {
		signer := authtest.New(t, authtest.Products()["Dex"], time.Now)
		keys := download(t, "http://"+succeed(url.Parse(signer.URL))(t).Host+"/keys")
		if err := os.WriteFile(file, keys, 0o600); err != nil {
			t.Fatal(err)
		}
		return signer.Sign(map[string]any{"iss": cluster, "aud": "honua", "sub": "etl", "exp": now.Add(time.Hour).Unix()})
	}
	first := rotate()
	if err := identify(succeed(auth.NewOIDC(config))(t), first); err == nil || !strings.Contains(err.Error(), "Auth.Workloads.etl.KeysFile") {
		t.Errorf("without the file: %v", err)
	}
	config.KeysFile = file
	issuer := succeed(auth.NewOIDC(config))(t)
	if err := identify(issuer, first); err != nil || issuer.Examine(t.Context(), false) != nil {
		t.Errorf("with the file: %v", err)
	}
	second := rotate()
	now = now.Add(5 * time.Minute)
	old := identify(issuer, first)
	rotated := identify(issuer, second)
	if old == nil || rotated != nil {
		t.Errorf("after a rotation: the old key: %v, the new key: %v", old, rotated)
	}
	if err := os.WriteFile(file, []byte(`{"keys": []}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := auth.NewOIDC(config); !errors.Is(err, auth.ErrConfig) {
		t.Errorf("a file without keys: %v", err)
	}
}

func TestCredentialsOfAProxyAreNotRecognized(t *testing.T) {
	issuer := authtest.New(t, authtest.Products()["Dex"], time.Now)
	verifier := func(audience string) *auth.OIDC {
		return succeed(auth.NewOIDC(auth.OIDCConfig{Issuer: issuer.URL, Audience: audience}))(t)
	}
	a := authenticatorWith(t, auth.Config{
		AdminToken: func() (string, error) { return "the-admin-token", nil }, OIDC: verifier("people"),
		Workloads: []auth.Workload{{Issuer: verifier("jobs"), Claims: map[string]string{"sub": "etl"}}},
	})
	for _, test := range []struct {
		name, token string
		want        bool
	}{
		{"a password", "made-up", false},
		{"a password with dots", "a.b.c", false},
		{"a JWT for the proxy", issuer.Sign(map[string]any{"aud": "proxy"}), false},
		{"a JWT of another issuer", issuer.Sign(map[string]any{"aud": "people", "iss": "https://login.example.org"}), false},
		{"the admin token", "the-admin-token", true},
		{"a truncated token", auth.TokenPrefix + "abc", true},
		{"an expired JWT", issuer.Sign(map[string]any{"aud": "people", "exp": 1}), true},
		{"the JWT of a job", issuer.Sign(map[string]any{"aud": "jobs"}), true},
	} {
		if got := a.Recognizes(test.token); got != test.want {
			t.Errorf("%s: %t", test.name, got)
		}
	}
}
