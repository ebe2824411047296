package server

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// openSessions returns the sessions of people who sign in at the issuer, or nil if they cannot.
func (srv *Server) openSessions() *auth.Sessions {
	client := srv.config.Auth.OIDC
	if srv.issuer == nil || client.ClientID == "" {
		return nil
	}
	store := srv.credentials
	return auth.NewSessions(auth.SessionsConfig{
		SignIn: srv.issuer.SignIn(client.ClientID, client.ClientSecret.Expand), Current: srv.cluster.Linearize,
		Groups: func() map[string]auth.Grants { return srv.readers.Groups() },
		Keys:   func() [][]byte { return store.State().SessionKeys() },
		Ended:  func(id string) bool { return store.State().SessionEnded(id) },
		Leader: srv.leaderOfSessions,
		End: func(ctx context.Context, id string, until time.Time) error {
			payload := &pb.Payload{Command: &pb.Payload_EndSession{EndSession: &pb.EndSessionCommand{Id: id, UntilMs: until.UnixMilli()}}}
			result, err := srv.cluster.Propose(ctx, cluster.Command{Term: srv.cluster.Status().Term, Payload: payload})
			if err != nil {
				return err
			}
			return result.Err()
		},
		Now: time.Now, ExpiryTime: srv.clock.Latest, Logger: srv.component("console"),
	})
}

// leaderOfSessions returns a client of the leader. It returns nil if this node leads, or if there is no leader: then people
// can still read, and each node renews the sessions that come to it.
func (srv *Server) leaderOfSessions() (pb.SessionServiceClient, error) {
	leader := srv.cluster.Status().LeaderID
	if leader == "" || leader == srv.config.Cluster.NodeID {
		return nil, nil //nolint:nilnil // nil means this node
	}
	conn, err := srv.cluster.Conn(leader)
	if err != nil {
		return nil, err
	}
	return pb.NewSessionServiceClient(conn), nil
}

// sessionKeyCheck is how often a leader looks whether the key for sessions is old, and keyPause the pause after a failure.
const (
	sessionKeyCheck = time.Hour
	keyPause        = time.Second
)

// keepSessionKey gives the cluster a key for sessions, and replaces it from time to time. It returns when ctx ends.
func (srv *Server) keepSessionKey(ctx context.Context, term uint64) {
	if srv.sessions == nil {
		return
	}
	store := srv.cluster.Store()
	for ctx.Err() == nil {
		changed := store.Changed()
		state := store.State()
		wait := sessionKeyCheck
		if state.NeedsSessionKey(srv.clock.Now().UnixMilli()) {
			key := make([]byte, fsm.SessionKeyBytes)
			_, _ = rand.Read(key) // it never fails
			if _, err := (proposer{srv.cluster}).Propose(ctx, term, &pb.Payload{Command: &pb.Payload_AddSessionKey{AddSessionKey: &pb.AddSessionKey{Key: key}}}); err != nil {
				wait = keyPause
			}
		}
		if state.Settings() != nil {
			changed = nil // only time can make the key old
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
		case <-changed:
		case <-timer.C:
		}
		timer.Stop()
	}
}
