package admin

import (
	"context"
	"errors"
	"strings"

	"google.golang.org/grpc/peer"

	"github.com/honua-io/honua-gitops/internal/network/remote"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Role says what a caller may do. Each role includes the ones before it.
type Role uint8

// The roles of callers.
const (
	// NoRole may only call public methods.
	NoRole Role = iota
	// Viewer reads.
	Viewer
	// Deployer may also sync, retry, cancel, pause and resume.
	Deployer
	// Approver may also approve, reject and roll back.
	Approver
	// Admin may also override, pause all environments and change the cluster.
	Admin
)

// String returns the role's name in lower case.
func (r Role) String() string {
	return [...]string{"none", "viewer", "deployer", "approver", "admin"}[r]
}

// AllEnvironments is the key of Identity.Roles that stands for every environment.
const AllEnvironments = "*"

// authenticationNone is the value of Identity.Authentication for callers without credentials; see pb.Caller.
const authenticationNone = "none"

// anonymous is the name of a caller without a name.
const anonymous = "anonymous"

// Identity says who the caller is and what they may do.
type Identity struct {
	// Name is empty if nothing is known.
	Name string
	// Authentication is none, token, certificate, oidc or node.
	Authentication string
	// Source is the address that the call came from.
	Source string
	// Roles by environment; AllEnvironments stands for each. See also ReaderPrefix and BackupKey.
	Roles map[string]Role
	// Node means that the caller is a node of this cluster.
	Node bool
	// TokenID is the id of the caller's token, if the cluster issued it.
	TokenID string
	// Groups are the groups in the credential, which give roles.
	Groups []string
	// UnmatchedGroups has the first few groups in the credential if none of them gives a role.
	UnmatchedGroups []string
	// RolesIncomplete means that the caller's groups could not be fetched, so that Roles may lack some.
	RolesIncomplete bool
}

// MayReadMore reports whether the caller may be entitled to private layers that Reads denies at the moment.
func (i Identity) MayReadMore() bool { return i.RolesIncomplete }

// RoleIn returns the role in one environment. If environment is empty, it
// returns the highest role that the identity has in any.
func (i Identity) RoleIn(environment string) Role {
	role := i.Roles[AllEnvironments]
	if environment != "" {
		return max(role, i.Roles[environment])
	}
	for _, r := range i.Roles {
		role = max(role, r)
	}
	return role
}

// BackupKey is the key of Identity.Roles that stands for the role backup. Its value is NoRole, because the role includes no other.
const BackupKey = "backup@" + AllEnvironments

// hasBackupRole reports whether the identity has the role backup itself. An admin may save backups without it.
func (i Identity) hasBackupRole() bool {
	_, found := i.Roles[BackupKey]
	return found
}

// authenticated reports whether the caller has proved to be who it is.
func (i Identity) authenticated() bool {
	return i.Name != "" && i.Authentication != "" && i.Authentication != authenticationNone
}

// quotaKey identifies a caller for its limits: by its name, or else by its host.
func (i Identity) quotaKey() string {
	if i.authenticated() {
		return i.Name
	}
	return remote.Host(i.Source)
}

// revocable reports whether the replicated state can revoke the caller's credentials: a stored token, or a session.
func (i Identity) revocable() bool { return i.TokenID != "" || i.Authentication == "oidc" }

// Authenticator identifies callers.
type Authenticator interface {
	// Identify reads the credentials of a call from its context. Its error is
	// shown to the caller, and must not quote a secret. It is UNAUTHENTICATED, unless it wraps ErrUnverifiable.
	Identify(ctx context.Context) (Identity, error)
}

var (
	// ErrRevoked is wrapped by an Authenticator's error if the state does not have the credentials, or has revoked them.
	ErrRevoked = errors.New("it was revoked")
	// ErrUnverifiable is wrapped by an Authenticator's error if this node cannot tell now, and another one may.
	ErrUnverifiable = errors.New("this node cannot check the credentials now")
)

// NoAuthentication lets everybody do everything, under the name they give. It
// is for one machine.
type NoAuthentication struct{}

// Identify returns an identity without a name and with every role.
func (NoAuthentication) Identify(ctx context.Context) (Identity, error) {
	return Identity{
		Authentication: authenticationNone,
		Source:         source(ctx),
		Roles:          map[string]Role{AllEnvironments: Admin},
		Node:           true,
	}, nil
}

func source(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok && p.Addr != nil {
		return p.Addr.String()
	}
	return ""
}

// named returns the name under which an identity acts. A caller with a
// credential cannot choose another name.
func (i Identity) named(claimed string) (string, error) {
	if i.Authentication == authenticationNone {
		if claimed == "" {
			return anonymous, nil
		}
		return claimed, nil
	}
	if claimed != "" && !strings.EqualFold(claimed, i.Name) {
		return "", &problem{
			failure: Denied, reason: codeIdentityMismatch,
			message: "the credential is " + i.Name + "'s: it cannot act as " + claimed,
		}
	}
	return i.Name, nil
}

// caller returns the identity as it travels with a command, acting under a name.
func (i Identity) caller(name string) *pb.Caller {
	return &pb.Caller{
		Identity: name, Authentication: i.Authentication, Source: i.Source, TokenId: i.TokenID, Groups: i.Groups,
	}
}

type identityKey struct{}

func withIdentity(ctx context.Context, i Identity) context.Context {
	return context.WithValue(ctx, identityKey{}, i)
}

// identityOf returns the identity that the interceptor found. Without one, nothing is allowed.
func identityOf(ctx context.Context) Identity {
	i, _ := ctx.Value(identityKey{}).(Identity)
	return i
}
