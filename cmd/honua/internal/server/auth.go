package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"slices"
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
		Current: srv.cluster.Linearize, Joining: srv.credentials.joining, Now: srv.clock.Latest, Logger: srv.component("admin"),
	}
	if srv.config.Auth.AdminToken != "" {
		c.AdminToken = srv.config.Auth.AdminToken.Expand
	}
	var err error
	c.Identities, err = grants(srv.config.Auth.Identities)
	if err != nil {
		return nil, fmt.Errorf("Auth.Identities: %w", err)
	}
	if srv.config.Auth.OIDC.Issuer != "" {
		c.Groups, err = grants(srv.config.Auth.OIDC.Groups)
		if err != nil {
			return nil, fmt.Errorf("Auth.Oidc.Groups: %w", err)
		}
		srv.issuer, err = issuer(srv.config.Auth.OIDC, srv.clock.Latest, srv.component("admin"))
		if err != nil {
			return nil, err
		}
		c.OIDC = srv.issuer
		c.Sessions = srv.openSessions(c.Groups)
		srv.sessions = c.Sessions
	}
	c.Workloads, err = workloads(srv.config.Auth.Workloads, srv.clock.Latest, c.Logger)
	if err != nil {
		return nil, err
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

func grants(configured map[string]config.Access) (map[string]auth.Grants, error) {
	found := make(map[string]auth.Grants, len(configured))
	for name, access := range configured {
		one, err := auth.ParseGrants(access.Roles...)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		found[name] = one
	}
	return found, nil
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

func workloads(configured map[string]config.Workload, expiryTime func() time.Time, log *slog.Logger) ([]auth.Workload, error) {
	var found []auth.Workload
	for _, name := range slices.Sorted(maps.Keys(configured)) {
		w := configured[name]
		roles, rolesErr := auth.ParseGrants(w.Roles...)
		authorities, fileErr := auth.Authorities(w.CAFile)
		verifier, err := auth.NewOIDC(auth.OIDCConfig{
			Issuer: w.Issuer, Audience: w.Audience, Algorithms: auth.OIDCAlgorithms(), Authorities: authorities, KeysFile: w.KeysFile,
			ExpiryTime: expiryTime, Logger: log,
		})
		if err := cmp.Or(rolesErr, fileErr, err); err != nil {
			return nil, fmt.Errorf("Auth.Workloads.%s: %w", name, err)
		}
		found = append(found, auth.Workload{Name: name, Issuer: verifier, Claims: w.Claims, Roles: roles})
	}
	return found, nil
}

// loginConfig returns what honua login has to know, or nil if nobody can sign in with it.
func loginConfig(c config.OIDC) *pb.GetLoginConfigResponse {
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
