package auth_test

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/auth/authtest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const callback = "https://honua.example.org/ui/login/callback"

// office is a test setup with an OpenID Connect issuer and two nodes. The nodes have the same key for sessions, and the first node
// is the leader.
type office struct {
	t      *testing.T
	issuer *authtest.Issuer
	nodes  [2]*auth.Sessions

	mu sync.Mutex
	at time.Time
	// ended says until when the cluster remembers that a session was ended.
	ended map[string]time.Time
	// broken keeps the ends of sessions off the record.
	broken error
}

func (o *office) now() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.at
}

func (o *office) pass(d time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.at = o.at.Add(d)
}

// direct calls the leader without a network.
type direct struct{ leader *auth.Sessions }

func (d direct) RenewSession(ctx context.Context, r *pb.RenewSessionRequest, _ ...grpc.CallOption) (*pb.RenewSessionResponse, error) {
	return d.leader.RenewSession(ctx, r)
}

func (d direct) EndSession(ctx context.Context, r *pb.EndSessionRequest, _ ...grpc.CallOption) (*pb.EndSessionResponse, error) {
	return d.leader.EndSession(ctx, r)
}

func newOffice(t *testing.T, product authtest.Product) *office {
	t.Helper()
	o := &office{t: t, at: time.Now(), ended: map[string]time.Time{}}
	o.issuer = authtest.New(t, product, o.now)
	for i := range o.nodes {
		verifier, err := auth.NewOIDC(auth.OIDCConfig{Issuer: o.issuer.URL, Audience: "honua", ClientID: authtest.ClientID, Now: o.now})
		if err != nil {
			t.Fatal(err)
		}
		o.nodes[i] = auth.NewSessions(auth.SessionsConfig{
			SignIn: verifier.SignIn(authtest.ClientID, func() (string, error) { return authtest.ClientSecret, nil }),
			Groups: func() map[string]auth.Grants { return map[string]auth.Grants{"gis": {}} },
			Now:    o.now, Keys: func() [][]byte { return [][]byte{make([]byte, 32)} },
			Ended: func(id string) bool {
				o.mu.Lock()
				defer o.mu.Unlock()
				return o.at.Before(o.ended[id])
			},
			End: func(_ context.Context, id string, until time.Time) error {
				o.mu.Lock()
				defer o.mu.Unlock()
				if o.broken == nil {
					o.ended[id] = until
				}
				return o.broken
			},
			Leader: func() (pb.SessionServiceClient, error) {
				if i == 0 {
					return nil, nil //nolint:nilnil // this node leads
				}
				return direct{o.nodes[0]}, nil
			},
		})
	}
	return o
}

// signIn signs the issuer's user in at a node.
func (o *office) signIn(node int) string {
	o.t.Helper()
	proof := auth.NewProof()
	page, err := o.nodes[node].Address(o.t.Context(), callback, proof)
	if err != nil {
		o.t.Fatal(err)
	}
	back, err := url.Parse(o.issuer.SignIn(page))
	if err != nil || back.Query().Get("state") != proof.State || back.Query().Get("code") == "" {
		o.t.Fatalf("the issuer sends the browser to %s: %v", back, err)
	}
	session, err := o.nodes[node].Begin(o.t.Context(), callback, back.Query().Get("code"), proof)
	if err != nil {
		o.t.Fatal(err)
	}
	return session
}

// Somebody works for eight hours in two tabs, which come to two nodes at the same time with the same cookie. When the issuer
// blocks her, both nodes refuse her within five minutes.
func TestAWorkingDay(t *testing.T) {
	for name, product := range authtest.Products() {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t, product)
			cookie := o.signIn(1)
			if len(cookie) > 3000 {
				t.Errorf("the cookie has %d bytes", len(cookie))
			}
			work := func() (string, error) {
				var tabs sync.WaitGroup
				var fresh [2]string
				var errs [2]error
				for i, node := range o.nodes {
					tabs.Go(func() {
						fresh[i], _, errs[i] = node.Fresh(t.Context(), cookie)
						if errs[i] == nil {
							var claims auth.Claims
							claims, errs[i] = node.Verify(t.Context(), fresh[i])
							if errs[i] == nil && (claims.Identity != authtest.Olga || len(claims.Groups) != 1) {
								errs[i] = errors.New("it is the session of " + claims.Identity)
							}
						}
					})
				}
				wait.Done(t, tabs.Wait)
				return fresh[1], errors.Join(errs[:]...)
			}
			for began := o.now(); o.now().Sub(began) < 8*time.Hour; o.pass(50 * time.Second) {
				next, err := work()
				if err != nil {
					t.Fatalf("after %s: %v", o.now().Sub(began), err)
				}
				cookie = next
			}
			if asked, _ := o.issuer.Renewed(); asked > 8*60/4 {
				t.Errorf("the issuer was asked %d times", asked)
			}
			o.issuer.Block()
			o.pass(5 * time.Minute)
			for _, node := range o.nodes {
				if _, err := node.Verify(t.Context(), cookie); !errors.Is(err, auth.ErrSession) {
					t.Errorf("after five minutes: %v", err)
				}
			}
			if _, err := work(); !errors.Is(err, auth.ErrSession) {
				t.Errorf("somebody who is blocked: %v", err)
			}
		})
	}
}

// Whoever signs out is signed out on every node, and the issuer forgets the token.
func TestSigningOutEndsTheSession(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	cookie := o.signIn(0)
	o.broken = errors.New("no leader")
	if err := o.nodes[1].End(t.Context(), cookie); err == nil {
		t.Error("the other nodes still accept the session, and it counts as ended")
	}
	o.broken = nil
	if err := o.nodes[1].End(t.Context(), cookie); err != nil {
		t.Fatal(err)
	}
	if _, err := o.nodes[0].Verify(t.Context(), cookie); !errors.Is(err, auth.ErrSession) {
		t.Errorf("a session that was ended: %v", err)
	}
	if _, valid := o.issuer.Renewed(); valid != 0 {
		t.Errorf("the issuer still accepts %d tokens", valid)
	}
	if err := o.nodes[1].End(t.Context(), cookie); err != nil {
		t.Errorf("once more: %v", err)
	}
}

// If the issuer cannot renew a session now, it lasts for as long as it was checked, and then no longer.
func TestIssuerInTrouble(t *testing.T) {
	o := newOffice(t, authtest.Products()["Entra ID"])
	cookie := o.signIn(0)
	o.issuer.Alter(func(answer map[string]any) int {
		clear(answer)
		answer["error"] = "temporarily_unavailable"
		return http.StatusBadRequest
	})
	o.pass(4*time.Minute + 30*time.Second)
	if fresh, lasts, err := o.nodes[1].Fresh(t.Context(), cookie); err != nil || fresh != cookie || lasts.Round(time.Second) != 30*time.Second {
		t.Errorf("it lasts %s: %v", lasts, err)
	}
	o.pass(time.Minute)
	if _, _, err := o.nodes[0].Fresh(t.Context(), cookie); err == nil || errors.Is(err, auth.ErrSession) || !strings.Contains(err.Error(), "temporarily_unavailable") {
		t.Errorf("after its time: %v", err)
	}
}

// A session ends after a working day, also if somebody works on. One with other letters is no session.
func TestSessionsEnd(t *testing.T) {
	o := newOffice(t, authtest.Products()["Entra ID"])
	cookie := o.signIn(0)
	last := cookie[len(cookie)-2:]
	if _, err := o.nodes[0].Verify(t.Context(), strings.TrimSuffix(cookie, last)+"AA"); !errors.Is(err, auth.ErrSession) && last != "AA" {
		t.Errorf("a session that was changed: %v", err)
	}
	for range 12 * 15 {
		fresh, _, err := o.nodes[0].Fresh(t.Context(), cookie)
		if err != nil {
			t.Fatal(err)
		}
		cookie = fresh
		o.pass(4 * time.Minute)
	}
	if _, _, err := o.nodes[0].Fresh(t.Context(), cookie); !errors.Is(err, auth.ErrSession) {
		t.Errorf("after twelve hours: %v", err)
	}
}

// One tab signs out with a cookie that another tab has renewed. The renewed cookie stays invalid after the first expires.
func TestSignOutLastsAsLongAsTheSession(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	first := o.signIn(0)
	o.pass(4*time.Minute + 30*time.Second)
	renewed, _, err := o.nodes[0].Fresh(t.Context(), first)
	if err != nil || renewed == first {
		t.Fatalf("the session was not renewed: %v", err)
	}
	if err := o.nodes[0].End(t.Context(), first); err != nil {
		t.Fatal(err)
	}
	o.pass(2 * time.Minute)
	if _, err := o.nodes[1].Verify(t.Context(), renewed); !errors.Is(err, auth.ErrSession) {
		t.Errorf("the renewed cookie after the sign-out: got %v, want %v", err, auth.ErrSession)
	}
}

// I38: a node whose own clock is behind accepts no expired session.
func TestSessionExpiresByExpiryTime(t *testing.T) {
	o := newOffice(t, authtest.Products()["Keycloak"])
	cookie := o.signIn(0)
	slow := auth.NewSessions(auth.SessionsConfig{
		Groups: func() map[string]auth.Grants { return nil },
		Keys:   func() [][]byte { return [][]byte{make([]byte, 32)} }, Ended: func(string) bool { return false },
		Now: func() time.Time { return o.now().AddDate(0, 0, -1) }, ExpiryTime: o.now,
	})
	if _, err := slow.Verify(t.Context(), cookie); err != nil {
		t.Fatal(err)
	}
	o.pass(time.Hour)
	if _, err := slow.Verify(t.Context(), cookie); !errors.Is(err, auth.ErrSession) {
		t.Errorf("an hour without a renewal: %v", err)
	}
}
