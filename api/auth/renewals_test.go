package auth_test

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// In each case of these tests, one check alone decides.

// refuse makes the issuer answer with an error.
func refuse(code string) func(map[string]any) int {
	return func(answer map[string]any) int {
		clear(answer)
		answer["error"] = code
		return http.StatusBadRequest
	}
}

// Whoever the issuer refuses is signed out at once, on the leader and on the other nodes. If the issuer only has trouble,
// the session lasts until its word no longer counts.
func TestRenewalsThatFail(t *testing.T) {
	for name, test := range map[string]struct {
		harm func(*authtest.Issuer)
		out  bool
	}{
		"blocked":       {func(i *authtest.Issuer) { i.Block() }, true},
		"somebody else": {func(i *authtest.Issuer) { i.Become("5678") }, true},
		"trouble":       {func(i *authtest.Issuer) { i.Alter(refuse("temporarily_unavailable")) }, false},
	} {
		for node := range 2 {
			t.Run(name, func(t *testing.T) {
				o := newOffice(t, authtest.Products()["Keycloak"])
				cookie := o.signIn(0)
				o.pass(4 * time.Minute)
				test.harm(o.issuer)
				fresh, lasts, err := o.nodes[node].Fresh(t.Context(), cookie)
				if errors.Is(err, auth.ErrSession) != test.out || (!test.out && (err != nil || fresh != cookie || lasts <= 0 || lasts > time.Minute)) {
					t.Errorf("node %d after four minutes: %v, for %s", node, err, lasts)
				}
				o.pass(time.Minute)
				if fresh, _, err := o.nodes[node].Fresh(t.Context(), cookie); err == nil {
					t.Errorf("node %d after five minutes: %q is accepted", node, fresh)
				}
			})
		}
	}
}

// A session without a refresh token cannot be renewed, so the issuer is not asked.
func TestSessionsWithoutARefreshToken(t *testing.T) {
	o := newOffice(t, authtest.Product{Path: "/x", TokenPath: "/x/token", Scopes: []string{"openid", "email", "profile"}, Offline: true, Life: time.Hour})
	_, err := o.nodes[0].RenewSession(t.Context(), &pb.RenewSessionRequest{Session: o.signIn(0)})
	if asked, _ := o.issuer.Renewed(); status.Code(err) != codes.Unauthenticated || asked != 0 {
		t.Errorf("%v, the issuer was asked %d times", err, asked)
	}
}

// Signing out works on the leader itself. A session that is over needs no end.
func TestSigningOutOnTheLeader(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	cookie := o.signIn(0)
	if err := o.nodes[0].End(t.Context(), cookie); err != nil {
		t.Fatal(err)
	}
	if _, err := o.nodes[1].Verify(t.Context(), cookie); !errors.Is(err, auth.ErrSession) {
		t.Errorf("it goes on: %v", err)
	}
	if err := o.nodes[0].End(t.Context(), cookie); err != nil {
		t.Errorf("signing out twice: %v", err)
	}
}

// The cluster's keys may vanish while the issuer is asked, such as by a restore. The person then signs in again.
func TestKeysThatVanish(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	verifier, err := auth.NewOIDC(auth.OIDCConfig{Issuer: o.issuer.URL, Audience: "honua", ClientID: authtest.ClientID, Now: o.now})
	if err != nil {
		t.Fatal(err)
	}
	sessions := auth.NewSessions(auth.SessionsConfig{
		Groups: func() map[string]auth.Grants { return nil },
		SignIn: verifier.SignIn(authtest.ClientID, func() (string, error) { return authtest.ClientSecret, nil }), Now: o.now,
		Ended: func(string) bool { return false }, Leader: func() (pb.SessionServiceClient, error) { return nil, nil }, //nolint:nilnil // this node leads
		Keys: func() [][]byte {
			if asked, _ := o.issuer.Renewed(); asked > 0 {
				return nil
			}
			return [][]byte{make([]byte, 32)}
		},
	})
	cookie := o.signIn(0)
	o.pass(4 * time.Minute)
	if _, _, err := sessions.Fresh(t.Context(), cookie); !errors.Is(err, auth.ErrSession) {
		t.Error(err)
	}
}

// An issuer that sends no ID token says nothing of who signs in.
func TestSignInWithoutAnIDToken(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	o.issuer.Alter(func(answer map[string]any) int {
		delete(answer, "id_token")
		return http.StatusOK
	})
	proof := auth.NewProof()
	page, err := o.nodes[0].Address(t.Context(), callback, proof)
	if err != nil {
		t.Fatal(err)
	}
	back, err := url.Parse(o.issuer.SignIn(page))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := o.nodes[0].Begin(t.Context(), callback, back.Query().Get("code"), proof); !errors.Is(err, auth.ErrJWT) || !strings.Contains(err.Error(), "no ID token") {
		t.Error(err)
	}
}
