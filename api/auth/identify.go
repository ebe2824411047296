package auth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/peer"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/fsm"
)

// The errors that a caller sees. None of them quotes the credentials.
var (
	errNoCredentials = errors.New("no credentials: show a client certificate (--cert, --key) or a token (--token, HONUA_TOKEN), or sign in with honua login")
	errHeader        = errors.New(`the authorization header is not "Bearer" and a token`)
	errUnknownToken  = fmt.Errorf("the token is not known here: it was never made, or %w", admin.ErrRevoked)
	errExpiredToken  = errors.New("the token has expired")
	errCertificate   = errors.New("the client's certificate is not accepted")
)

// maxBearer is the greatest length of a token, bytes. A JWT with a thousand groups has about fifty thousand.
const maxBearer = 60 << 10

// maxUnmatchedGroups is enough to show how an issuer spells its groups.
const maxUnmatchedGroups = 10

// lookupWait limits how long a call waits for a current state if this node does not know its token.
const lookupWait = time.Second

// Identify reads the credentials of a call: a token if there is one, else the
// certificate of the connection.
func (a *Authenticator) Identify(ctx context.Context) (admin.Identity, error) {
	identity := admin.Identity{}
	var state *tls.ConnectionState
	if p, ok := peer.FromContext(ctx); ok {
		if p.Addr != nil {
			identity.Source = p.Addr.String()
		}
		if info, ok := p.AuthInfo.(credentials.TLSInfo); ok {
			state = &info.State
		}
	}
	if state != nil && a.config.Node != nil && a.config.Node(*state) {
		identity.Name = byNode
		identity.Authentication = byNode
		identity.Node = true
		return identity, nil
	}
	token, err := bearer(ctx)
	switch {
	case err != nil:
		return identity, err
	case token != "":
		return identity, a.byToken(ctx, token, &identity)
	case state != nil && len(state.VerifiedChains) > 0:
		return identity, a.byCertificate(*state, &identity)
	}
	return identity, errNoCredentials
}

// bearer returns the token of a call; "" if it has none.
func bearer(ctx context.Context) (string, error) {
	headers, _ := metadata.FromIncomingContext(ctx)
	values := headers.Get("authorization")
	if len(values) == 0 {
		return "", nil
	}
	return parseBearer(values)
}

func parseBearer(values []string) (string, error) {
	if len(values) != 1 {
		return "", errHeader
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if !strings.EqualFold(scheme, "Bearer") || token == "" || len(token) > maxBearer {
		return "", errHeader
	}
	// Only the characters of a b64token (RFC 6750) are allowed.
	for _, c := range []byte(token) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', strings.IndexByte("-._~+/=", c) >= 0:
		default:
			return "", errHeader
		}
	}
	return token, nil
}

func (a *Authenticator) byToken(ctx context.Context, token string, to *admin.Identity) error {
	if a.isAdminToken(token) {
		to.Name = AdminTokenIdentity
		to.Authentication = ByToken
		to.Roles = Grants{admin.AllEnvironments: admin.Admin}
		return nil
	}
	if hash, err := HashToken(token); err == nil {
		return a.byHash(ctx, hash, to)
	}
	if isJob, err := a.byWorkload(ctx, token, to); isJob {
		return err
	}
	var claims Claims
	var err error
	switch {
	case isSession(token) && a.config.Sessions != nil:
		claims, err = a.config.Sessions.Verify(token)
	case a.config.OIDC != nil && strings.Count(token, ".") == 2:
		claims, err = a.config.OIDC.Verify(ctx, token)
	default:
		err = errUnknownToken
	}
	if err != nil {
		return err
	}
	to.Name = claims.Identity
	to.Authentication = ByOIDC
	to.Groups = a.configured(claims.Groups)
	to.Roles = a.grouped(claims.Identity, claims.Groups)
	if len(to.Groups) == 0 {
		to.UnmatchedGroups = claims.Groups[:min(len(claims.Groups), maxUnmatchedGroups)]
	}
	to.RolesIncomplete = claims.GroupsUnavailable && len(a.config.Groups) > 0
	if to.RolesIncomplete && len(to.Roles) == 0 {
		return fmt.Errorf("the groups of %s cannot be fetched from the issuer's UserInfo endpoint; %w", claims.Identity, ErrIssuerUnavailable)
	}
	if claims.GroupsOmitted && len(to.Roles) == 0 {
		return fmt.Errorf("%w: %s is in more groups than the issuer writes into a token, so that no role is known; "+
			"let the issuer write only the groups that are assigned to this application", ErrJWT, claims.Identity)
	}
	return nil
}

// configured returns the groups that have a role here. The others, which can be thousands, would go into the log with
// every command.
func (a *Authenticator) configured(groups []string) []string {
	var found []string
	for _, group := range groups {
		if _, known := a.config.Groups[group]; known {
			found = append(found, group)
		}
	}
	return found
}

func (a *Authenticator) isAdminToken(token string) bool {
	if a.config.AdminToken == nil {
		return false
	}
	known, err := a.config.AdminToken()
	if err != nil {
		a.config.Logger.Error("Auth.AdminToken cannot be read; it is not accepted", "error", err)
		return false
	}
	given := sha256.Sum256([]byte(token))
	want := sha256.Sum256([]byte(known))
	return known != "" && subtle.ConstantTimeCompare(given[:], want[:]) == 1
}

// byHash looks a token up in the state of this node, so that a revocation
// counts as soon as it has arrived. If the token is not there, it may be new,
// and byHash looks in a current state.
func (a *Authenticator) byHash(ctx context.Context, hash [sha256.Size]byte, to *admin.Identity) error {
	token := tokenOf(a.config.Tokens.State(), hash)
	if token == nil && a.config.Current != nil {
		ctx, cancel := context.WithTimeout(ctx, lookupWait)
		defer cancel()
		state, err := a.config.Current(ctx)
		switch {
		case err == nil:
			token = tokenOf(state, hash)
		case a.config.Joining != nil && a.config.Joining():
			return admin.ErrUnverifiable
		}
	}
	if token == nil {
		return errUnknownToken
	}
	return a.bear(token, to)
}

// tokenOf returns the token with a hash, nil if there is none.
func tokenOf(state *fsm.State, hash [sha256.Size]byte) *fsm.Token {
	token := state.Token(fsm.TokenID(hash))
	if token == nil || subtle.ConstantTimeCompare(token.Hash[:], hash[:]) != 1 {
		return nil
	}
	return token
}

// bear fills in the identity of a token's bearer.
func (a *Authenticator) bear(token *fsm.Token, to *admin.Identity) error {
	expires := time.UnixMilli(token.Expires)
	if !a.config.Now().Before(expires) {
		return fmt.Errorf("%w: token %s was valid until %s", errExpiredToken, token.ID, expires.UTC().Format(time.RFC3339))
	}
	to.Name = token.Identity
	to.Authentication = ByToken
	to.TokenID = token.ID
	to.Roles = tokenGrants(token)
	return nil
}

// grouped returns the roles of an identity and its groups.
func (a *Authenticator) grouped(identity string, groups []string) Grants {
	grants := Grants{}
	grants.join(a.identities[strings.ToLower(identity)])
	for _, group := range groups {
		grants.join(a.config.Groups[group])
	}
	return grants
}
