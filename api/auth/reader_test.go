package auth

import (
	"context"
	"encoding/base64"
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestWhatRolesRead(t *testing.T) {
	for text, want := range map[string][3]bool{
		"reader": {true, true, true}, "reader@production": {true, true, false}, "reader@production/WATER": {true, false, false},
		"viewer@staging": {false, false, true},
	} {
		grants, err := ParseGrants(text)
		i := admin.Identity{Roles: grants}
		got := [3]bool{i.Reads("production", "Water"), i.Reads("production", "power"), i.Reads("staging", "Water")}
		if err != nil || got != want || i.RoleIn("production") != admin.NoRole {
			t.Errorf("%s reads %v, %v", text, got, err)
		}
	}
	for _, text := range []string{"reader@", "reader@/water", "reader@*/water", "reader@production/", "reader@production/a/b", "viewer@production/water"} {
		if _, err := ParseGrants(text); !errors.Is(err, errGrant) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// Only the credentials that the cluster can end depend on a leader.
func TestReadersOnAnOutdatedNode(t *testing.T) {
	r := newRig(t)
	r.Groups()["others"], _ = ParseGrants("reader@test")
	for token, want := range map[string]error{r.token: admin.ErrUnverifiable, sessionPrefix + "x": admin.ErrUnverifiable, r.admin: nil, "a.b.c": nil, "wrong": errUnknownToken} {
		if identity, err := r.IdentifyReader(t.Context(), token, false); !errors.Is(err, want) || identity.Reads("test", "water") != (want == nil) {
			t.Errorf("%s: %+v, %v", token, identity, err)
		}
	}
	for _, want := range []error{nil, errExpiredToken} {
		if _, err := r.IdentifyReader(t.Context(), r.token, true); !errors.Is(err, want) {
			t.Errorf("%v, not %v", err, want)
		}
		r.now = r.now.Add(time.Hour)
	}
}

// An identity whose roles the settings take away does not get those of its certificate back through another node.
func TestForwardedIdentityWithoutRoles(t *testing.T) {
	r := newRig(t)
	for name, want := range map[string]admin.Role{"nobody": admin.NoRole, "somebody": admin.Admin} {
		identity, err := r.Again(&pb.Caller{Identity: name, Authentication: ByCertificate, Groups: []string{"admin@*"}})
		if err != nil || identity.RoleIn("") != want {
			t.Errorf("%s: %+v, %v", name, identity, err)
		}
	}
}

func TestCachedReaderEndsWithItsToken(t *testing.T) {
	r := newRig(t)
	expect := func(upToDate bool, want error) {
		if identity, err := r.IdentifyReader(t.Context(), r.token, upToDate); !errors.Is(err, want) || identity.Reads("production", "water") != (want == nil) {
			t.Errorf("%+v, %v, want %v", identity, err, want)
		}
	}
	expect(true, nil)
	if r.knownReader(r.token) == nil {
		t.Error("the reader is not cached")
	}
	expect(true, nil)
	expect(false, admin.ErrUnverifiable)
	r.revoke(t)
	expect(true, errUnknownToken)
}

func TestUnavailableIssuerIsNoWrongToken(t *testing.T) {
	p := newProvider(t)
	now := moment
	key := p.newKey("one", "ES256")
	other := p.newKey("other", "ES256")
	p.publish(key)
	o := p.verifier(&now, nil)
	left, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = o.Verify(left, p.sign(key, p.claims(nil)))
	if _, err := o.Verify(t.Context(), p.sign(key, p.claims(nil))); err != nil {
		t.Errorf("after a caller has left: %v", err)
	}
	for _, down := range []bool{false, true} {
		for _, verifier := range []*OIDC{o, p.verifier(&now, nil)} {
			if _, err := verifier.Verify(t.Context(), p.sign(other, p.claims(nil))); !errors.Is(err, ErrJWT) || errors.Is(err, ErrIssuerUnavailable) != down {
				t.Errorf("down: %t: %v", down, err)
			}
		}
		p.mu.Lock()
		p.down = true
		p.mu.Unlock()
		now = now.Add(issuerPause)
	}
}

func TestTokenInTheHeaderOfAReader(t *testing.T) {
	basic := "Basic " + base64.StdEncoding.EncodeToString([]byte("qgis: t1\n"))
	for want, headers := range map[string][][]string{
		"t1": {{basic}, {"Bearer t1"}},
		"":   {{basic, "Bearer t2"}, {"Bearer t{"}, {"Bearer t["}, {"Bearer t:"}},
	} {
		for _, values := range headers {
			if got, err := TokenOf(&http.Request{Header: http.Header{"Authorization": values}}); got != want || (err != nil) != (want == "") {
				t.Errorf("%q: %q, %v", values, got, err)
			}
		}
	}
}
