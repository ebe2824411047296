package auth

import (
	"context"
	"errors"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A caller gets the same roles when the leader checks the call again, with every kind of credential and every spelling of
// the name.
func TestAgainDecidesAlike(t *testing.T) {
	for name, show := range map[string]func(*rig) context.Context{
		"token":       func(r *rig) context.Context { return shown(r.token, nil) },
		"admin token": func(r *rig) context.Context { return shown(r.admin, nil) },
		"OIDC":        func(*rig) context.Context { return shown("a.b.c", nil) },
		"roles in a certificate": func(*rig) context.Context {
			return shown("", certificate("bob", tlsfiles.RoleURI("gis", "approver", "production"), tlsfiles.RoleURI("gis", "viewer", "*")))
		},
		"configured roles": func(*rig) context.Context {
			return shown("", certificate("aLICE", tlsfiles.RoleURI("gis", "admin", "*")))
		},
		"no roles": func(*rig) context.Context {
			return shown("", certificate("Nobody", tlsfiles.RoleURI("gis", "admin", "*")))
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			first, err := r.Identify(show(r))
			if err != nil {
				t.Fatal(err)
			}
			again, err := r.Again(&pb.Caller{
				Identity: first.Name, Authentication: first.Authentication, Source: first.Source, TokenId: first.TokenID, Groups: first.Groups,
			})
			if err != nil || !maps.Equal(first.Roles, again.Roles) || again.Name != first.Name || again.Source != first.Source || again.TokenID != first.TokenID {
				t.Errorf("%+v, and decided again %+v, %v", first, again, err)
			}
		})
	}
}

// Names are compared regardless of case, in the configuration and in the credential. Groups are not names of people.
func TestLetterCaseOfNames(t *testing.T) {
	r := newRig(t)
	for _, name := range []string{"alice", "Alice", "ALICE"} {
		if roles := r.roles.Load().ofMember(name, nil); len(roles) != 1 || roles["*"].String() != "viewer" {
			t.Errorf("%s has %v", name, roles)
		}
	}
	if roles := r.roles.Load().ofMember("x", []string{"GIS-Approvers"}); len(roles) != 0 {
		t.Errorf("another group has %v", roles)
	}
	if grants, err := ParseGrants("Approver@production"); err != nil || grants["production"].String() != "approver" {
		t.Errorf("%v, %v", grants, err)
	}
}

// Credentials are valid until exactly the moment at which they expire.
func TestLastMomentOfCredentials(t *testing.T) {
	r := newRig(t)
	leaf := certificate("bob")
	for _, test := range []struct {
		name string
		ctx  context.Context
		last time.Time
		then error
	}{
		{"token", shown(r.token, nil), admintest.Epoch.Add(time.Hour - time.Millisecond), errExpiredToken},
		{"certificate", shown("", leaf), leaf.NotAfter, errCertificate},
	} {
		r.now = test.last
		if _, err := r.Identify(test.ctx); err != nil {
			t.Errorf("%s in its last moment: %v", test.name, err)
		}
		r.now = test.last.Add(time.Millisecond)
		if _, err := r.Identify(test.ctx); !errors.Is(err, test.then) {
			t.Errorf("%s a moment later: %v", test.name, err)
		}
	}
}

// Tokens of an OpenID Connect provider are accepted up to the limits of their contents.
func TestMostOfAnOIDCToken(t *testing.T) {
	p := newProvider(t)
	now := moment
	key := p.newKey("k1", "ES256")
	p.publish(key)
	o := p.verifier(&now, nil)
	for length, ok := range map[int]bool{maxIdentity: true, maxIdentity + 1: false} {
		token := p.sign(key, p.claims(func(claims map[string]any) { claims["email"] = strings.Repeat("x", length) }))
		if _, err := o.Verify(t.Context(), token); (err == nil) != ok {
			t.Errorf("a name of %d bytes: %v", length, err)
		}
	}
}

// The issuer is asked again exactly after the pause, and a key that it has revoked is accepted exactly until the
// stored keys are too old.
func TestWhenTheIssuerIsAskedAgain(t *testing.T) {
	p := newProvider(t)
	now := moment
	old := p.newKey("old", "ES256")
	fresh := p.newKey("fresh", "ES256")
	p.publish(old)
	o := p.verifier(&now, nil)
	accepted := func(what string, want bool, at time.Time, token string) {
		t.Helper()
		now = at
		if _, err := o.Verify(t.Context(), token); (err == nil) != want {
			t.Errorf("%s: %v", what, err)
		}
	}
	byOld := p.sign(old, p.claims(nil))
	byFresh := p.sign(fresh, p.claims(nil))
	accepted("the first key", true, moment, byOld)
	p.publish(fresh)
	accepted("the next key, within the pause", false, moment.Add(issuerPause-time.Millisecond), byFresh)
	accepted("the first key, while the keys are fresh", true, moment.Add(keysKept-time.Millisecond), byOld)
	accepted("the first key, when they are old", false, moment.Add(keysKept), byOld)
	accepted("the next key", true, moment.Add(keysKept), byFresh)
}
