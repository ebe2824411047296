package auth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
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

	errNoCurrentState = unverifiableError("this node cannot check the credentials now, because it cannot read the cluster's current state; use another node")
	errAdminTokenFile = unverifiableError("this node cannot check the token, because it cannot read its Auth.AdminToken; use another node")
)

// unverifiableError is an admin.ErrUnverifiable with a text of its own.
type unverifiableError string

func (e unverifiableError) Error() string { return string(e) }
func (unverifiableError) Unwrap() error   { return admin.ErrUnverifiable }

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
	isAdmin, unreadable := a.isAdminToken(token)
	if unreadable != nil {
		a.log.Write(ctx, slog.LevelError, "", "Auth.AdminToken cannot be read; it is not accepted", "error", unreadable)
	}
	if isAdmin {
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
		claims, err = a.config.Sessions.Verify(ctx, token)
	case a.config.OIDC != nil && strings.Count(token, ".") == 2:
		claims, err = a.config.OIDC.Verify(ctx, token)
	case unreadable != nil:
		err = errAdminTokenFile
	default:
		err = errUnknownToken
	}
	if err != nil {
		return err
	}
	to.Name = claims.Identity
	to.Authentication = ByOIDC
	roles := a.roles.Load()
	to.Groups = roles.knownGroups(claims.Groups)
	to.Roles = roles.ofMember(claims.Identity, claims.Groups)
	if len(to.Groups) == 0 {
		to.UnmatchedGroups = claims.Groups[:min(len(claims.Groups), maxUnmatchedGroups)]
	}
	to.RolesIncomplete = claims.GroupsUnavailable && len(roles.Groups) > 0
	if to.RolesIncomplete && len(to.Roles) == 0 {
		return fmt.Errorf("the groups of %s cannot be fetched from the issuer's UserInfo endpoint; %w", claims.Identity, ErrIssuerUnavailable)
	}
	if claims.GroupsOmitted && len(to.Roles) == 0 {
		return fmt.Errorf("%w: %s is in more groups than the issuer writes into a token, so that no role is known; "+
			"let the issuer write only the groups that are assigned to this application", ErrJWT, claims.Identity)
	}
	return nil
}

// isAdminToken reports whether a token is Config.AdminToken. The error says why that cannot be read.
func (a *Authenticator) isAdminToken(token string) (bool, error) {
	if a.config.AdminToken == nil {
		return false, nil
	}
	known, err := a.config.AdminToken()
	if err != nil {
		return false, err
	}
	given := sha256.Sum256([]byte(token))
	want := sha256.Sum256([]byte(known))
	return known != "" && subtle.ConstantTimeCompare(given[:], want[:]) == 1, nil
}

// byHash looks a token up in the state of this node, so that a revocation
// counts as soon as it has arrived. If the token is not there, it may be new,
// and byHash looks in a current state. Only that can show that it is unknown (I34).
func (a *Authenticator) byHash(ctx context.Context, hash [sha256.Size]byte, to *admin.Identity) error {
	token := tokenOf(a.config.Tokens.State(), hash)
	if token == nil && a.config.Current != nil {
		state, err := currentState(ctx, a.config.Current)
		if err != nil {
			return err
		}
		token = tokenOf(state, hash)
	}
	if token == nil {
		return errUnknownToken
	}
	return a.bear(token, to)
}

// currentState waits briefly for a current state. Its error wraps admin.ErrUnverifiable.
func currentState(ctx context.Context, current func(context.Context) (*fsm.State, error)) (*fsm.State, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupWait)
	defer cancel()
	state, err := current(ctx)
	if err != nil { // the caller is unknown, and must not learn the cause
		return nil, errNoCurrentState
	}
	return state, nil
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
