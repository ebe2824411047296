package auth

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	jose "github.com/go-jose/go-jose/v4"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"github.com/honua-io/honua-gitops/internal/network/httpclient"
	"github.com/honua-io/honua-gitops/internal/network/login"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// ErrJWT is wrapped by errors of Verify. The text says which check failed, and never quotes the token.
var ErrJWT = errors.New("the OIDC token is not accepted")

// ErrIssuerUnavailable is wrapped beside ErrJWT if the token may be right, but the issuer does not answer. It wraps
// admin.ErrUnverifiable, because another node may reach the issuer, or have its keys.
var ErrIssuerUnavailable error = unverifiableError("try again later")

// OIDCConfig says which OpenID Connect tokens are accepted.
type OIDCConfig struct {
	// Issuer is the provider's URL, exactly as its tokens spell it. Required.
	Issuer string
	// Audience is the audience that tokens must have. ClientID, the id of the console at the issuer, is accepted in its
	// place, because ID tokens name it (OpenID Connect Core, section 2). One of the two is required.
	Audience, ClientID string
	// CLIClientID is the id of the command line at the issuer, and counts like ClientID.
	CLIClientID string
	// Scopes are what a sign-in asks for. The default is the usual ones that the issuer lists.
	Scopes []string
	// Algorithms are the accepted signature algorithms. The default is RS256 and ES256.
	Algorithms []string
	// IdentityClaim is the claim with the name of the bearer; default email. An email that the issuer marks as
	// unverified is refused.
	IdentityClaim string
	// GroupsClaim is the claim with the groups, as a text or a list; default groups.
	GroupsClaim string
	// Authorities are trusted instead of the system's for connections to the provider. May be nil.
	Authorities *x509.CertPool
	// KeysFile is a JSON Web Key Set. If it is set, the provider is never contacted, and the file is read again as its
	// keys would be fetched again.
	KeysFile string
	// Now measures the ages of cached responses. Default time.Now.
	Now func() time.Time
	// ExpiryTime is the time by which tokens expire: the later of the cluster clock and the machine's. Default Now.
	ExpiryTime func() time.Time
	// Logger gets the reason if the issuer's keys cannot be fetched. It may be nil.
	Logger *slog.Logger
}

// OIDCAlgorithms returns the algorithms that can be configured. All of them use public keys.
func OIDCAlgorithms() []string {
	return []string{"RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512", "EdDSA"}
}

// issuerTimeout limits how long the provider may take to answer.
const issuerTimeout = 5 * time.Second

// OIDC verifies the tokens of one provider. It asks the provider for its keys only when it sees a token, so that a node
// starts while the provider is down.
type OIDC struct {
	config OIDCConfig
	client *http.Client

	mu sync.Mutex
	// keys is nil until the issuer has said where its keys are.
	keys *keySet
	// endpoint is where people sign in, and about is what else the issuer says of itself. Both are known together with keys.
	endpoint oauth2.Endpoint
	about    login.Document
	// tried is when the issuer was last asked where its keys are.
	tried time.Time
	// userInfo has answers by the hash of the access token.
	userInfo       *lru.Cache[[sha256.Size]byte, cachedUserInfo]
	askingUserInfo singleflight.Group
}

// NewOIDC returns a verifier, or an error that wraps ErrConfig.
func NewOIDC(c OIDCConfig) (*OIDC, error) {
	hasAudience := c.Audience != "" || c.ClientID != "" || c.CLIClientID != ""
	if c.Issuer == "" || !hasAudience {
		return nil, fmt.Errorf("%w: OIDC needs an issuer and an audience", ErrConfig)
	}
	if len(c.Algorithms) == 0 {
		c.Algorithms = []string{"RS256", "ES256"}
	}
	for _, algorithm := range c.Algorithms {
		if !slices.Contains(OIDCAlgorithms(), algorithm) {
			return nil, fmt.Errorf("%w: OIDC algorithm %q", ErrConfig, algorithm)
		}
	}
	if c.IdentityClaim == "" {
		c.IdentityClaim = "email"
	}
	if c.GroupsClaim == "" {
		c.GroupsClaim = "groups"
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.ExpiryTime == nil {
		c.ExpiryTime = c.Now
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	transport := httpclient.NewTransport(c.Authorities, time.Minute)
	o := &OIDC{
		config: c, client: &http.Client{Transport: transport, Timeout: issuerTimeout},
		userInfo: lru.New[[sha256.Size]byte, cachedUserInfo](userInfoEntries, userInfoBytes),
	}
	if c.KeysFile != "" {
		o.keys = &keySet{file: c.KeysFile, algorithms: o.algorithms(), now: c.Now, log: c.Logger}
		if _, err := o.keys.readFile(); err != nil {
			return nil, fmt.Errorf("%w: KeysFile: %w", ErrConfig, err)
		}
	}
	return o, nil
}

// Verify checks a token's signature, issuer, audience and times. If an access token is appended, as honua login does it, claims
// that the token lacks come from UserInfo.
func (o *OIDC) Verify(ctx context.Context, token string) (Claims, error) {
	token, access := login.SplitTokens(token)
	verified, err := o.verify(ctx, token)
	if err != nil {
		return Claims{}, err
	}
	var all claimSet
	if err := verified.Claims(&all); err != nil {
		return Claims{}, fmt.Errorf("%w: its claims are not readable", ErrJWT)
	}
	infoErr := o.askUserInfo(ctx, all, access, checkedFor)
	if infoErr != nil && all[o.config.IdentityClaim] == nil {
		return Claims{}, fmt.Errorf("%w: %w", ErrJWT, infoErr)
	}
	// Without groups, the roles of the identity still count.
	claims, err := o.claims(all)
	claims.GroupsUnavailable = errors.Is(infoErr, ErrIssuerUnavailable) && o.lacksGroups(all)
	return claims, err
}

func (o *OIDC) verify(ctx context.Context, token string) (*oidc.IDToken, error) {
	if _, err := jose.ParseSignedCompact(token, o.algorithms()); err != nil {
		return nil, fmt.Errorf("%w: it is not a JWT, or is signed by an algorithm that is not accepted", ErrJWT)
	}
	keys, err := o.ready(ctx)
	if err != nil {
		return nil, err
	}
	// Check the signature first and separately, because the library turns errors into texts, and ours would be lost.
	payload, err := keys.VerifySignature(ctx, token)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrJWT, err)
	}
	verifier := oidc.NewVerifier(o.config.Issuer, proven(payload), &oidc.Config{
		SkipClientIDCheck: true, SupportedSigningAlgs: o.config.Algorithms, Now: o.config.ExpiryTime,
	})
	verified, err := verifier.Verify(ctx, token)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrJWT, o.reason(payload, err))
	}
	if !o.forUs(verified.Audience) {
		return nil, fmt.Errorf("%w: %w", ErrJWT, errAudience)
	}
	return verified, nil
}

var errAudience = errors.New("it is for another audience (claim aud) than Auth.Oidc.Audience and Auth.Oidc.ClientId")

// forUs reports whether a token is for this cluster.
func (o *OIDC) forUs(audience []string) bool {
	return slices.ContainsFunc(audience, func(a string) bool {
		return a != "" && (a == o.config.Audience || a == o.config.ClientID || a == o.config.CLIClientID)
	})
}

// proven is the payload of a token whose signature was checked. It implements oidc.KeySet.
type proven []byte

func (p proven) VerifySignature(context.Context, string) ([]byte, error) { return p, nil }

func (o *OIDC) algorithms() []jose.SignatureAlgorithm {
	algorithms := make([]jose.SignatureAlgorithm, len(o.config.Algorithms))
	for i, a := range o.config.Algorithms {
		algorithms[i] = jose.SignatureAlgorithm(a)
	}
	return algorithms
}

// ready returns the issuer's keys. The first successful call finds out where they are.
func (o *OIDC) ready(ctx context.Context) (*keySet, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.keys != nil {
		return o.keys, nil
	}
	unreachable := fmt.Errorf("%w: the issuer %s cannot be asked for its keys (%w)", ErrJWT, o.config.Issuer, ErrIssuerUnavailable)
	if now := o.config.Now(); now.Sub(o.tried) < issuerPause {
		return nil, unreachable
	}
	o.tried = o.config.Now()
	// A caller that leaves must not use up the attempt of all others. The client has a timeout.
	provider, err := oidc.NewProvider(oidc.ClientContext(context.WithoutCancel(ctx), o.client), o.config.Issuer)
	var document login.Document
	if err == nil {
		err = provider.Claims(&document)
	}
	if err != nil {
		o.config.Logger.WarnContext(ctx, "the OIDC issuer does not say where its keys are: no token of it is accepted", "issuer", o.config.Issuer, "error", err)
		return nil, fmt.Errorf("%w: %w", unreachable, err)
	}
	o.endpoint = provider.Endpoint()
	o.about = document
	o.keys = &keySet{url: document.Keys, client: o.client, algorithms: o.algorithms(), now: o.config.Now, log: o.config.Logger}
	return o.keys, nil
}

// reason says which check a signed token failed. The library's texts are not passed on: they quote the token.
func (o *OIDC) reason(payload []byte, err error) error {
	if expired, ok := errors.AsType[*oidc.TokenExpiredError](err); ok {
		return fmt.Errorf("it expired at %s", expired.Expiry.UTC().Format(time.RFC3339))
	}
	var token struct {
		Issuer   string          `json:"iss"`
		Audience json.RawMessage `json:"aud"`
	}
	switch {
	case json.Unmarshal(payload, &token) != nil:
		return errors.New("its claims are not readable")
	case !o.forUs(textsClaim(token.Audience)):
		return errAudience
	case token.Issuer != o.config.Issuer:
		return errors.New("its issuer (claim iss) is not spelled as Auth.Oidc.Issuer")
	}
	return errors.New("it is not valid yet, or one of its claims is not readable")
}

func (o *OIDC) claims(all claimSet) (Claims, error) {
	found := Claims{Identity: textClaim(all[o.config.IdentityClaim]), Groups: textsClaim(all[o.config.GroupsClaim])}
	if found.Identity == "" || len(found.Identity) > maxIdentity || strings.HasPrefix(strings.ToLower(found.Identity), workloadPrefix) {
		return Claims{}, fmt.Errorf("%w: its claim %s names nobody", ErrJWT, o.config.IdentityClaim)
	}
	if o.config.IdentityClaim == "email" && !emailVerified(all) {
		return Claims{}, fmt.Errorf("%w: the issuer does not call its email verified", ErrJWT)
	}
	found.GroupsOmitted = o.groupsOmitted(all)
	return found, nil
}

// emailVerified reports whether an issuer vouches for the email in its token. OpenID Connect Core, section 5.1, has
// email_verified as a JSON boolean; Sign in with Apple and Amazon Cognito also write text. Microsoft Entra ID has
// xms_edov in its place, and only where its administrator asked for it. An email without either claim counts as
// verified. A claim with any other value than true means that it is not.
func emailVerified(claims map[string]json.RawMessage) bool {
	for _, name := range []string{"email_verified", "xms_edov"} {
		raw, stated := claims[name]
		value := string(raw)
		if text := textClaim(raw); text != "" {
			value = text
		}
		if stated && !strings.EqualFold(value, "true") && value != "1" {
			return false
		}
	}
	return true
}

// groupsOmitted reports whether the issuer had too many groups for the token. Microsoft Entra ID writes at most 200. For
// more, the token instead says in _claim_names where the groups can be requested, or has the claim hasgroups.
func (o *OIDC) groupsOmitted(claims map[string]json.RawMessage) bool {
	if _, there := claims[o.config.GroupsClaim]; there {
		return false
	}
	var elsewhere map[string]json.RawMessage
	_ = json.Unmarshal(claims["_claim_names"], &elsewhere) // a claim of another type names no groups
	_, named := elsewhere[o.config.GroupsClaim]
	return named || string(claims["hasgroups"]) == "true"
}

// maxIdentity bounds the name of a caller, bytes. Groups are bounded by the size of the token.
const maxIdentity = 256

func textClaim(raw json.RawMessage) string {
	var text string
	_ = json.Unmarshal(raw, &text) // a value of another type leaves it empty
	return text
}

// textsClaim reads a text or the texts of a list, and ignores other values.
func textsClaim(raw json.RawMessage) []string {
	if text := textClaim(raw); text != "" {
		return []string{text}
	}
	var list []json.RawMessage
	_ = json.Unmarshal(raw, &list) // a value of another type leaves it empty
	var texts []string
	for _, one := range list {
		if text := textClaim(one); text != "" {
			texts = append(texts, text)
		}
	}
	return texts
}
