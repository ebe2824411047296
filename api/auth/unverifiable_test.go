package auth

import (
	"context"
	"errors"
	"io/fs"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I34: a node that cannot check credentials does not call them wrong, neither for the admin API nor for readers.
func TestUncheckedCredentialsAreNotCalledWrong(t *testing.T) {
	for name, spoil := range map[string]func(*rig) (token string){
		"a token that is newer than the node's state": func(r *rig) string {
			r.config.Tokens = fsm.NewStore(fsm.New())
			r.config.Current = func(context.Context) (*fsm.State, error) { return nil, errors.New("no leader") }
			return r.token
		},
		"an admin token whose file cannot be read": func(r *rig) string {
			r.config.AdminToken = func() (string, error) { return "", fs.ErrPermission }
			return r.admin
		},
		"an issuer that does not respond": func(r *rig) string {
			r.config.OIDC = verified{err: errNoKeys}
			return "a.b.c"
		},
	} {
		r := newRig(t)
		token := spoil(r)
		caller, callErr := r.Identify(shown(token, nil))
		reader, readErr := r.IdentifyReader(t.Context(), token, true)
		for _, err := range []error{callErr, readErr} {
			if !errors.Is(err, admin.ErrUnverifiable) || errors.Is(err, admin.ErrRevoked) {
				t.Errorf("%s: %v", name, err)
			}
		}
		if len(caller.Roles)+len(reader.Roles) > 0 {
			t.Errorf("%s: the roles are %v and %v", name, caller.Roles, reader.Roles)
		}
	}
}

// The console deletes the cookie of a session that is over.
func TestSessionWithAnUnknownKeyIsOverOnlyIfACurrentStateLacksTheKey(t *testing.T) {
	key := make([]byte, fsm.SessionKeyBytes)
	cluster := admintest.New(t)
	withoutKey := cluster.Store().State()
	cluster.Lead(&pb.Payload{Command: &pb.Payload_AddSessionKey{AddSessionKey: &pb.AddSessionKey{Key: key}}})
	token, err := seal(key, &session{Identity: "olga", Until: admintest.Epoch.Add(time.Hour).UnixMilli()})
	if err != nil {
		t.Fatal(err)
	}
	for want, current := range map[error]*fsm.State{nil: cluster.Store().State(), ErrSession: withoutKey, admin.ErrUnverifiable: nil} {
		sessions := NewSessions(SessionsConfig{
			Keys: withoutKey.SessionKeys, Ended: withoutKey.SessionEnded, Now: func() time.Time { return admintest.Epoch },
			Current: func(context.Context) (*fsm.State, error) {
				if current == nil {
					return nil, errors.New("no leader")
				}
				return current, nil
			},
		})
		_, verifyErr := sessions.Verify(t.Context(), token)
		_, _, freshErr := sessions.Fresh(t.Context(), token)
		if !errors.Is(verifyErr, want) || !errors.Is(freshErr, want) || errors.Is(freshErr, ErrSession) != errors.Is(want, ErrSession) {
			t.Errorf("got %v and %v, want %v", verifyErr, freshErr, want)
		}
	}
}
