package auth

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
	"github.com/honua-io/honua-gitops/internal/platform/quota"
)

// The ways in which a caller can prove an identity, as the audit spells them.
const (
	ByCertificate = "certificate"
	ByToken       = "token"
	ByOIDC        = "oidc"
	ByWorkload    = "workload"
	byNode        = "node"
)

// ErrConfig says that a Config cannot be used.
var ErrConfig = errors.New("invalid authentication configuration")

// TokenState has the cluster's tokens; *fsm.Store is one.
type TokenState interface {
	State() *fsm.State
}

// Verifier checks tokens of another issuer.
type Verifier interface {
	// Verify returns the identity and the groups of the bearer.
	Verify(ctx context.Context, token string) (Claims, error)
}

// Claims are the contents of a verified token.
type Claims struct {
	Identity string
	Groups   []string
	// GroupsOmitted means that the issuer left the groups out of the token, because there are too many.
	GroupsOmitted bool
	// GroupsUnavailable means that the groups come from the issuer's UserInfo endpoint, which is down.
	GroupsUnavailable bool
}

// Config of an Authenticator.
type Config struct {
	// Tokens is the replicated state of this node. Required.
	Tokens TokenState
	// Current returns a state with everything that was acknowledged before. A token that this node does not know yet is
	// looked up there, so that a new token works on every node at once. If it is nil, only the state of this node
	// counts.
	Current func(context.Context) (*fsm.State, error)
	// Cluster is the name of the cluster, which the roles in certificates have to name. Required.
	Cluster string
	// Node reports whether a connection comes from another node. If it is nil, none does.
	Node func(tls.ConnectionState) bool
	// Trusted checks whether a client's certificates are still trusted. It is called for each call, because a
	// connection can last longer than a certificate. If it is nil, they are trusted.
	Trusted func(tls.ConnectionState) error
	// Roles are those at the start; see Authenticator.SetRoles.
	Roles
	// AdminToken returns the token that works without the cluster's state, or "". It may be nil.
	AdminToken func() (string, error)
	// OIDC verifies JWTs. If it is nil, no JWT is accepted.
	OIDC Verifier
	// Sessions verifies the sessions of people who signed in with a browser. If it is nil, no session is accepted.
	Sessions *Sessions
	// Now is the time by which tokens and certificates expire: the later of the cluster clock and the machine's. Default time.Now.
	Now    func() time.Time
	Logger *slog.Logger
}

// AdminTokenIdentity is the name of callers with Config.AdminToken.
const AdminTokenIdentity = "admin-token"

// Authenticator identifies callers. It implements admin.Authenticator.
type Authenticator struct {
	config Config
	roles  atomic.Pointer[Roles]
	log    *quota.Log
	// readers has the bearers of the tokens that were used last, by their hashes.
	readers *lru.Cache[[sha256.Size]byte, *cachedReader]
}

// New returns an authenticator, or an error that wraps ErrConfig.
func New(c Config) (*Authenticator, error) {
	switch {
	case c.Tokens == nil:
		return nil, fmt.Errorf("%w: Tokens is required", ErrConfig)
	case c.Cluster == "":
		return nil, fmt.Errorf("%w: Cluster is required", ErrConfig)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	a := &Authenticator{config: c, log: quota.NewLog(c.Logger)}
	a.readers = lru.New[[sha256.Size]byte, *cachedReader](cachedReaders, cachedReaders)
	if err := a.SetRoles(c.Roles); err != nil {
		return nil, err
	}
	return a, nil
}
