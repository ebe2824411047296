package auth_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
)

func about(subject, email string, groups ...string) map[string]any {
	return map[string]any{"sub": subject, "email": email, "groups": groups}
}

func TestClaimsFromUserInfo(t *testing.T) {
	const other = "other@example.org"
	for name, test := range map[string]struct {
		info           map[string]any
		withheld, want string
	}{
		"name and groups":         {about("1234", other, "gis"), "email groups", other + " [gis]"},
		"the token's name stays":  {about("1234", other, "gis"), "groups", authtest.Olga + " [gis]"},
		"the token's groups stay": {about("1234", other), "email", other + " [gis]"},
		"somebody else's name":    {about("5678", other), "email", "refused"},
		"somebody else's groups":  {about("5678", other, "gis"), "groups", authtest.Olga + " []"},
		"an unverified email":     {map[string]any{"sub": "1234", "email": other, "email_verified": false}, "email", "refused"},
		"the name of a job":       {about("1234", "Workload:deploy"), "email", "refused"},
		"no answer, and no name":  {nil, "email", "refused"},
		"no answer, but a name":   {nil, "groups", authtest.Olga + " []"},
	} {
		o := newOffice(t, authtest.Products()["Dex"])
		proof := auth.NewProof()
		o.issuer.Withhold(test.info, strings.Fields(test.withheld)...)
		page, err := o.nodes[0].Address(t.Context(), callback, proof)
		if err != nil {
			t.Fatal(err)
		}
		back, _ := url.Parse(o.issuer.SignIn(page))
		got := "refused"
		if session, err := o.nodes[0].Begin(t.Context(), callback, back.Query().Get("code"), proof); err == nil {
			claims, _ := o.nodes[1].Verify(t.Context(), session)
			got = fmt.Sprint(claims.Identity, " ", claims.Groups)
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}

func TestRenewalsAskUserInfo(t *testing.T) {
	for _, dropped := range []string{"nothing", "id_token"} {
		o := newOffice(t, authtest.Products()["Dex"])
		o.issuer.Withhold(about("1234", authtest.Olga, "gis"), "groups")
		session := o.signIn(0)
		o.issuer.Alter(func(answer map[string]any) int { delete(answer, dropped); return http.StatusOK })
		o.pass(4 * time.Minute)
		for _, step := range []struct {
			info   map[string]any
			groups int
			lasts  time.Duration
		}{{nil, 1, time.Minute}, {about("1234", authtest.Olga), 0, 5 * time.Minute}} {
			o.issuer.Withhold(step.info, "groups")
			fresh, lasts, err := o.nodes[1].Fresh(t.Context(), session)
			claims, _ := o.nodes[1].Verify(t.Context(), fresh)
			if err != nil || len(claims.Groups) != step.groups || lasts.Round(time.Second) != step.lasts {
				t.Fatalf("without %s, UserInfo %v: %v for %s, %v", dropped, step.info, claims, lasts, err)
			}
			session = fresh
		}
	}
}

func TestATokenThatDexHasReplacedIsSentOnce(t *testing.T) {
	o := newOffice(t, authtest.Products()["Dex"])
	session := o.signIn(0)
	o.issuer.Alter(func(answer map[string]any) int { answer["error"] = "invalid_request"; return http.StatusBadRequest })
	o.pass(4 * time.Minute)
	for i := range 10 {
		if _, _, err := o.nodes[i%2].Fresh(t.Context(), session); !errors.Is(err, auth.ErrSession) {
			t.Fatalf("request %d: %v", i, err)
		}
	}
	if asked, _ := o.issuer.Renewed(); asked != 1 {
		t.Errorf("the issuer was asked %d times", asked)
	}
}

func TestConfiguredScopesReplaceThoseThatTheIssuerLists(t *testing.T) {
	issuer := authtest.New(t, authtest.Products()["Dex"], time.Now)
	verifier, err := auth.NewOIDC(auth.OIDCConfig{Issuer: issuer.URL, ClientID: authtest.ClientID, Scopes: []string{"email", "gis"}})
	if err != nil {
		t.Fatal(err)
	}
	page, err := verifier.SignIn(authtest.ClientID, func() (string, error) { return "", nil }).Address(t.Context(), callback, auth.NewProof())
	if err != nil || !strings.Contains(page, "&scope=openid+email+gis&") {
		t.Errorf("%s, %v", page, err)
	}
}

func TestSessionSurvivesAnOutageBehindDex(t *testing.T) {
	o := newOffice(t, authtest.Products()["Dex"])
	session := o.signIn(0)
	o.issuer.Alter(func(answer map[string]any) int {
		answer["error"] = "invalid_request"
		return http.StatusInternalServerError
	})
	o.pass(4 * time.Minute)
	fresh, _, err := o.nodes[0].Fresh(t.Context(), session)
	if asked, _ := o.issuer.Renewed(); err != nil || fresh != session || asked != 1 {
		t.Errorf("after %d attempts to renew it, the session is lost: %v", asked, err)
	}
}
