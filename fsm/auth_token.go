package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Role orders what a caller may do; each includes the ones before it.
type Role uint8

// The roles. Their numbers are part of the snapshot.
const (
	RoleNone Role = iota
	RoleViewer
	RoleDeployer
	RoleApprover
	RoleAdmin
)

var roleNames = [...]string{"none", "viewer", "deployer", "approver", "admin"}

// String returns the role's name in lower case.
func (r Role) String() string { return roleNames[r] }

// EveryEnvironment stands for all environments in a Grant.
const EveryEnvironment = "*"

// Grant is a role in one environment, or in EveryEnvironment.
type Grant struct {
	Environment string
	Role        Role
}

// Token is a bearer token, known by its hash.
type Token struct {
	// ID is a prefix of Hash, hexadecimal; see TokenID.
	ID   string
	Hash [32]byte
	// Identity is the person as whom its bearer acts.
	Identity string
	Grants   []Grant
	// Created and Expires are Unix milliseconds by the replicated clock.
	Created     int64
	CreatedBy   string
	Expires     int64
	Description string
	// Reads says where its bearer has the role reader: EveryEnvironment, an environment, or environment/service.
	Reads []string
	// SavesBackups means that its bearer has the role backup.
	SavesBackups bool
}

// Limits for tokens. The lifetime is in milliseconds.
const (
	maxTokens        = 1000
	maxGrants        = 100
	maxTokenName     = 256
	maxTokenLifetime = 366 * 24 * 60 * 60 * 1000
	// expiredTokenRetention is how long an expired token is still listed.
	expiredTokenRetention = 7 * 24 * 60 * 60 * 1000
)

// TokenID returns the id of the token with a hash.
func TokenID(hash [32]byte) string { return hex.EncodeToString(hash[:8]) }

// Token returns a token by its id, or nil.
func (s *State) Token(id string) *Token { return tablesOf(s).tokens.get(id) }

// Tokens yields all tokens by id.
func (s *State) Tokens() iter.Seq[*Token] { return tablesOf(s).tokens.all("") }

// checkToken refuses a command if the caller's token was revoked, or has expired
// by the replicated clock, since the command arrived at its node.
func (c *change) checkToken() error {
	id := c.envelope.GetCaller().GetTokenId()
	if id == "" {
		return nil
	}
	token := c.tokens.get(id)
	switch {
	case token == nil:
		return refuse(ClassDenied, CodeTokenRevoked, "token %s was revoked", id)
	case token.Expires <= c.now():
		return refuse(ClassDenied, CodeTokenExpired, "token %s has expired", id)
	}
	return nil
}

func (c *change) createToken(command *pb.CreateTokenCommand) (Result, error) {
	if len(command.GetHash()) != sha256.Size {
		return Result{}, refuse(ClassInvalid, CodeBadHash, "a token's hash has 32 bytes, this has %d", len(command.GetHash()))
	}
	t := &Token{
		Hash: [32]byte(command.GetHash()), Identity: command.GetIdentity(), Created: c.now(), CreatedBy: c.actor(),
		Expires: command.GetExpiresAtMs(), Description: command.GetDescription(),
	}
	t.ID = TokenID(t.Hash)
	if t.Identity == "" {
		t.Identity = c.actor()
	}
	if c.meta.Format >= format.PrivateLayers {
		t.Reads = command.GetReads()
	}
	if c.meta.Format >= format.BackupRole {
		t.SavesBackups = command.GetSavesBackups()
	}
	if err := t.check(); err != nil {
		return Result{}, err
	}
	grants, err := grantsOf(command.GetGrants(), len(t.unorderedRoles()))
	if err != nil {
		return Result{}, err
	}
	t.Grants = grants
	if c.tokens.get(t.ID) != nil {
		return Result{}, refuse(ClassExists, CodeTokenExists, "there is a token %s already", t.ID)
	}
	if c.forgetTokens() >= maxTokens {
		return Result{}, refuse(ClassExhausted, CodeTooManyTokens, "there are %d tokens already: revoke some", maxTokens)
	}
	c.tokens.put(t)
	c.audit("token.create", "", t.ID, t.Description,
		"identity="+t.Identity+" grants="+t.grantsText()+" expires_ms="+strconv.FormatInt(t.Expires, 10))
	return Result{detail: t.ID}, nil
}

func (t *Token) check() error {
	printable := func(s string) bool {
		return !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r == 0x7f })
	}
	switch {
	case len(t.Identity) > maxTokenName || !printable(t.Identity):
		return refuse(ClassInvalid, CodeBadIdentity, "an identity has at most %d bytes and no control characters", maxTokenName)
	case len(t.Description) > 4*maxTokenName || !printable(t.Description):
		return refuse(ClassInvalid, CodeBadDescription, "a description has at most %d bytes and no control characters", 4*maxTokenName)
	case slices.ContainsFunc(t.Reads, func(scope string) bool { return scope == "" || len(scope) > 2*maxTokenName || !printable(scope) }):
		return refuse(ClassInvalid, CodeBadEnvironment, "the role reader is in one service, in one environment, or in %s", EveryEnvironment)
	case t.Expires <= t.Created:
		return refuse(ClassInvalid, CodeExpired, "the token would have expired already")
	case t.Expires > t.Created+maxTokenLifetime:
		return refuse(ClassInvalid, CodeLivesTooLong, "a token lives for a year at most")
	}
	return nil
}

func grantsOf(values []*pb.GrantValue, unordered int) ([]Grant, error) {
	if n := len(values) + unordered; n == 0 || n > maxGrants {
		return nil, refuse(ClassInvalid, CodeBadGrants, "a token needs a role, and has at most %d", maxGrants)
	}
	grants := make([]Grant, 0, len(values))
	for _, v := range values {
		g := Grant{Environment: v.GetEnvironment(), Role: Role(v.GetRole())}
		if v.GetRole() < pb.RoleValue_ROLE_VALUE_VIEWER || v.GetRole() > pb.RoleValue_ROLE_VALUE_ADMIN {
			return nil, refuse(ClassInvalid, CodeBadRole, "there is no role %d", v.GetRole())
		}
		if g.Environment == "" || len(g.Environment) > maxTokenName {
			return nil, refuse(ClassInvalid, CodeBadEnvironment, "a role is in one environment, or in %s", EveryEnvironment)
		}
		grants = append(grants, g)
	}
	slices.SortFunc(grants, func(a, b Grant) int {
		if order := strings.Compare(a.Environment, b.Environment); order != 0 {
			return order
		}
		return int(b.Role) - int(a.Role)
	})
	return grants, nil
}

// unorderedRoles returns the token's roles that are no Role, as the audit log spells them.
func (t *Token) unorderedRoles() (texts []string) {
	for _, scope := range t.Reads {
		texts = append(texts, "reader@"+scope)
	}
	if t.SavesBackups {
		texts = append(texts, "backup@"+EveryEnvironment)
	}
	return texts
}

func (t *Token) grantsText() string {
	var texts []string
	for _, g := range t.Grants {
		texts = append(texts, g.Role.String()+"@"+g.Environment)
	}
	return strings.Join(append(texts, t.unorderedRoles()...), ",")
}

// forgetTokens drops tokens that expired long ago, and returns how many are
// left.
func (c *change) forgetTokens() int {
	var over []string
	for t := range c.tokens.all("") {
		if t.Expires+expiredTokenRetention < c.now() {
			over = append(over, t.ID)
		}
	}
	for _, id := range over {
		c.tokens.drop(id)
	}
	return c.tokens.len()
}

func (c *change) revokeToken(command *pb.RevokeTokenCommand) (Result, error) {
	t := c.tokens.get(command.GetTokenId())
	if t == nil {
		return Result{}, refuse(ClassNotFound, CodeUnknownToken, "there is no token %q", command.GetTokenId())
	}
	c.tokens.drop(t.ID)
	c.audit("token.revoke", "", t.ID, command.GetReason(), "identity="+t.Identity)
	return Result{detail: t.ID}, nil
}

// recordAction records an action that did not change the state.
func (c *change) recordAction(command *pb.RecordActionCommand) (Result, error) {
	if command.GetAction() == OpenSource && c.meta.Format >= format.OpenDataSource {
		return c.openSource(command)
	}
	if !slices.Contains([]string{"gossip_key.install", "gossip_key.use", "gossip_key.remove"}, command.GetAction()) {
		return Result{}, refuse(ClassInvalid, CodeBadAction, "%q cannot be put on record", command.GetAction())
	}
	c.audit(command.GetAction(), "", command.GetObject(), command.GetReason(), command.GetDetail())
	return Result{}, nil
}
