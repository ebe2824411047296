package server

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// authenticator returns what identifies the callers of the API. If
// authentication is off, callers need no credentials.
func (srv *Server) authenticator() (admin.Authenticator, error) {
	srv.openCredentials()
	if !srv.config.IdentifiesReaders() {
		return &allowAll{srv}, nil
	}
	c := auth.Config{
		Tokens: srv.credentials, Cluster: srv.config.Cluster.Name, Node: srv.isNode, Trusted: srv.trusted,
		Current: srv.cluster.Linearize, Now: srv.clock.Latest, Logger: srv.component("admin"),
	}
	if srv.config.Auth.AdminToken != "" {
		c.AdminToken = srv.config.Auth.AdminToken.Expand
	}
	var err error
	c.Roles, err = srv.readRoles()
	if err != nil && srv.before == nil { // a later server goes on without the entry, as after a reload
		return nil, err
	}
	if srv.config.Auth.OIDC.Issuer != "" {
		srv.issuer, err = issuer(srv.config.Auth.OIDC, srv.clock.Latest, srv.component("admin"))
		if err != nil {
			return nil, err
		}
		c.OIDC = srv.issuer
		c.Sessions = srv.openSessions()
		srv.sessions = c.Sessions
	}
	found, err := auth.New(c)
	if err != nil {
		return nil, err
	}
	srv.readers = found
	if !srv.config.AuthEnabled() {
		return &allowAll{srv}, nil
	}
	srv.again.auth = found
	return found, nil
}

// trusted checks a client's certificates against the present authorities, which may have changed since the connection
// was opened.
func (srv *Server) trusted(state tls.ConnectionState) error {
	return srv.clientFiles.CheckClient(state)
}

func issuer(c config.OIDC, expiryTime func() time.Time, log *slog.Logger) (*auth.OIDC, error) {
	authorities, err := auth.Authorities(c.CAFile)
	if err != nil {
		return nil, fmt.Errorf("Auth.Oidc.CaFile: %w", err)
	}
	return auth.NewOIDC(auth.OIDCConfig{
		Issuer: c.Issuer, Audience: c.Audience, ClientID: c.ClientID, Algorithms: c.Algorithms, IdentityClaim: c.IdentityClaim,
		GroupsClaim: c.GroupsClaim, CLIClientID: c.CLIClientID, Scopes: c.Scopes, Authorities: authorities, ExpiryTime: expiryTime, Logger: log,
	})
}

// loginConfig returns what honua login has to know, or nil if nobody can sign in with it.
func (srv *Server) loginConfig() *pb.GetLoginConfigResponse {
	c := srv.authSettings().OIDC
	if c.CLIClientID == "" {
		return nil
	}
	claims := []string{c.IdentityClaim}
	if len(c.Groups) > 0 {
		claims = append(claims, c.GroupsClaim)
	}
	return &pb.GetLoginConfigResponse{
		Issuer: c.Issuer, ClientId: c.CLIClientID, ClientSecret: c.CLIClientSecret, Scopes: c.Scopes, Claims: claims, CallbackPort: uint32(c.CLICallbackPort),
	}
}

// allowAll allows all calls, because authentication is off. If there is TLS,
// calls between nodes still need a node's certificate.
type allowAll struct{ server *Server }

// Identify returns an identity without a name.
func (e *allowAll) Identify(ctx context.Context) (admin.Identity, error) {
	identity, err := admin.NoAuthentication{}.Identify(ctx)
	if p, ok := peer.FromContext(ctx); ok && e.server.nodeFiles != nil {
		info, secured := p.AuthInfo.(credentials.TLSInfo)
		identity.Node = secured && e.server.isNode(info.State)
	}
	return identity, err
}

// leaderAuthorizer repeats the checks of access on the leader, for commands that other nodes forward.
type leaderAuthorizer struct {
	auth  *auth.Authenticator
	state func() *fsm.State
}

// Command checks whether the caller may give a command.
func (g *leaderAuthorizer) Command(caller *pb.Caller, payload *pb.Payload) error {
	if g.auth == nil {
		return nil
	}
	switch caller.GetAuthentication() {
	case "", "system", "webhook":
		return admin.CheckNodeCommand(g.state(), payload)
	}
	identity, err := g.auth.Again(caller)
	if err != nil {
		return err
	}
	return admin.CheckCommand(g.state(), identity, payload)
}

// Membership checks whether the caller may change the members of the cluster.
func (g *leaderAuthorizer) Membership(caller *pb.Caller) error {
	if g.auth == nil {
		return nil
	}
	identity, err := g.auth.Again(caller)
	if err != nil {
		return err
	}
	if identity.RoleIn(admin.AllEnvironments) < admin.Admin {
		return fmt.Errorf("%s needs the role %s in every environment for this", identity.Name, admin.Admin)
	}
	return nil
}
