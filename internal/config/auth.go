package config

import (
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// Auth says who may call the admin API. Each node has its own settings, which should be the same everywhere.
type Auth struct {
	// Enabled is nil if it is not configured; see Config.AuthEnabled.
	Enabled *bool
	// AdminToken is accepted with every role. It is "" if there is none, and is expanded at each use.
	AdminToken Secret
	// Identities has the roles of each identity.
	Identities map[string]Access
	OIDC       OIDC
	// Workloads has the jobs whose own tokens are accepted, by name.
	Workloads map[string]Workload
	// ReadersWithoutLeader is how long a node that knows no leader lets its tokens read private layers.
	ReadersWithoutLeader time.Duration
	// ReadersOnly means that credentials count for private layers although the admin API needs none.
	ReadersOnly bool
}

// Access has the roles of an identity or a group.
type Access struct {
	// Roles have the form "viewer" or "approver@production".
	Roles []string
}

// OIDC names an OpenID Connect provider whose tokens are accepted. It is off while Issuer is empty.
type OIDC struct {
	Issuer, Audience, IdentityClaim, GroupsClaim, CAFile string
	Algorithms                                           []string
	// ClientID and ClientSecret belong to the console, where people sign in with the provider.
	ClientID     string
	ClientSecret Secret
	// CLIClientID belongs to honua login. Its secret, if the issuer insists on one, is public.
	CLIClientID, CLIClientSecret string
	// CLICallbackPort is the port to which the browser returns from the issuer, or 0 for any.
	CLICallbackPort int
	Scopes          []string
	// Groups has the roles of each group that a token can name.
	Groups map[string]Access
}

// AuthEnabled reports whether callers need credentials. Unless Auth.Enabled is
// set, they do if TLS or anything under Auth is configured.
func (c *Config) AuthEnabled() bool {
	if c.Auth.Enabled != nil {
		return *c.Auth.Enabled
	}
	return c.Cluster.TLS.Enabled() || c.API.TLS.Enabled() || c.Auth.configured()
}

// IdentifiesReaders reports whether anybody can sign in to read private layers.
func (c *Config) IdentifiesReaders() bool { return c.AuthEnabled() || c.Auth.ReadersOnly }

func (a *Auth) configured() bool {
	return a.AdminToken != "" || len(a.Identities) > 0 || a.OIDC.Issuer != "" || len(a.Workloads) > 0
}

func (a *Auth) describe(t *table) {
	optional(t, "Enabled", flag(), &a.Enabled, "Callers need credentials. Default: true if TLS or anything under Auth is configured.")
	one(t, "AdminToken", secret(), &a.AdminToken, derived("none"),
		"A token with every role, for bootstrapping and emergencies; at least 20 characters. ${NAME} and ${file:PATH} are expanded at each use.")
	one(t, "ReadersWithoutLeader", span(), &a.ReadersWithoutLeader, defaultsTo("1.00:00:00"),
		"How long a node without a leader lets the tokens that it knows read private layers.")
	one(t, "ReadersOnly", flag(), &a.ReadersOnly, defaultsTo("false"),
		"For honua dev: tokens read private layers although Auth.Enabled is false. Anyone can then create one.")
	each(t, "Identities", "<identity>", &a.Identities, (*Access).ofIdentity)
	t.section("Oidc", a.OIDC.describe)
	each(t, "Workloads", "<name>", &a.Workloads, (*Workload).describe)
}

const rolesHelp = "reader, viewer, deployer, approver or admin, for every environment, or for one, such as approver@production; or backup. "

func (a *Access) ofIdentity(t *table) {
	list(t, "Roles", grant(), &a.Roles, rolesHelp+"They replace the roles in a certificate.")
}

func (a *Access) ofGroup(t *table) {
	list(t, "Roles", grant(), &a.Roles, rolesHelp+"They are added to the roles of the identity.")
}

func (o *OIDC) describe(t *table) {
	one(t, "Issuer", plain(), &o.Issuer, derived("off"), "URL of an OpenID Connect provider whose tokens are accepted, spelled as in the tokens.")
	one(t, "Audience", plain(), &o.Audience, derived("ClientId"), "The audience of API clients' tokens. Tokens for ClientId are accepted too.")
	list(t, "Algorithms", oneOf("RS256", "RS384", "RS512", "ES256", "ES384", "ES512", "PS256", "PS384", "PS512", "EdDSA"), &o.Algorithms,
		"Accepted algorithms of signatures. Default: RS256 and ES256.")
	one(t, "IdentityClaim", plain(), &o.IdentityClaim, defaultsTo("email"), "The claim that names the caller. An email that the issuer calls unverified is refused.")
	one(t, "GroupsClaim", plain(), &o.GroupsClaim, defaultsTo("groups"), "The claim with the caller's groups, a string or a list.")
	one(t, "CaFile", plain(), &o.CAFile, derived("the system's CAs"), "CA certificates to trust when fetching the issuer's keys, PEM.")
	one(t, "ClientId", plain(), &o.ClientID, derived("people need a token"), "The id of the console at the issuer. Register <Ui.PublicUrl>/ui/login/callback there.")
	one(t, "ClientSecret", secret(), &o.ClientSecret, derived("none"), "The secret for ClientId, if the issuer gave one. ${NAME} and ${file:PATH} are expanded at each use.")
	one(t, "CliClientId", plain(), &o.CLIClientID, derived("no honua login"), "The id of a public client. Register http://127.0.0.1/callback there.")
	one(t, "CliCallbackPort", count(65535), &o.CLICallbackPort, derived("any free port"),
		"The port in the redirect URI of honua login, for issuers such as Okta that compare it.")
	one(t, "CliClientSecret", plain(), &o.CLIClientSecret, derived("none"), "Only for issuers such as Google. Nodes give it to everybody.")
	list(t, "Scopes", plain(), &o.Scopes, "The OAuth scopes that a sign-in requests. Default: email, profile, groups and offline_access, if the issuer lists them.")
	each(t, "Groups", "<group>", &o.Groups, (*Access).ofGroup)
}

var serviceID = lazyregexp.New(`^\w[\w.-]*$`)

// grant is a role, either for all environments or for one.
func grant() kind[string] {
	const roles = "reader, viewer, deployer, approver, admin"
	return kind[string]{name: "role", example: `"approver@production" or "viewer"`, parse: func(s string) (string, error) {
		role, environment, scoped := strings.Cut(s, "@")
		if s == "backup" || s == "backup@*" {
			return s, nil
		}
		if name, service, _ := strings.Cut(environment, "/"); role == "reader" && name != "*" && serviceID().MatchString(service) {
			environment = name
		}
		invalidScope := scoped && !environmentName().MatchString(environment) && environment != "*"
		if !slices.Contains(strings.Split(roles, ", "), role) || invalidScope {
			return "", parseError("is none of " + roles + ", alone or with @ and an environment, nor backup")
		}
		return s, nil
	}}
}

const minAdminToken = 20

func (c *Config) checkAuth() (problems Problems) {
	token := c.Auth.AdminToken.Reveal()
	if token != "" && !strings.Contains(token, "${") && len(token) < minAdminToken {
		problems = append(problems, c.problem("Auth.AdminToken", "has %d characters, %d are the least; generate one with: head -c 32 /dev/urandom | base64", len(token), minAdminToken))
	}
	if o := c.Auth.OIDC; o.Issuer != "" {
		if o.CLIClientSecret != "" && o.CLIClientID == o.ClientID {
			problems = append(problems, c.problem("Auth.Oidc.CliClientSecret", "is given to everybody: register another client for CliClientId than that of the console"))
		}
		if o.Audience == "" && o.ClientID == "" && o.CLIClientID == "" {
			problems = append(problems, c.problem("Auth.Oidc.Audience", "or Auth.Oidc.ClientId is required with Auth.Oidc.Issuer, so that tokens for other applications are refused"))
		}
		u, err := url.Parse(o.Issuer)
		if err != nil || u.Host == "" || !isSecureIssuer(u) {
			problems = append(problems, c.problem("Auth.Oidc.Issuer", `%q is not an https URL; for example "https://login.example.org/realms/gis"`, o.Issuer))
		}
	}
	problems = append(problems, c.checkWorkloads()...)
	problems = append(problems, c.sameName(slices.Collect(maps.Keys(c.Auth.Identities)))...)
	if c.Auth.Enabled != nil && !*c.Auth.Enabled && !c.Cluster.Insecure && !loopback(c.API.GRPCAddress) {
		problems = append(problems, c.problem("Auth.Enabled",
			"is false, and Api.GrpcAddress %q is reachable from other machines; leave it out, or say Cluster.Insecure: true", c.API.GRPCAddress))
	}
	if c.AuthEnabled() && !c.API.TLS.Enabled() && !c.Cluster.TLS.Enabled() && !loopback(c.API.GRPCAddress) && !c.Cluster.Insecure {
		problems = append(problems, c.problem("Api.Tls", "or Cluster.Tls is required: credentials would travel in the clear to Api.GrpcAddress %q", c.API.GRPCAddress))
	}
	if c.AuthEnabled() && !c.Cluster.TLS.Enabled() && (len(c.Cluster.Join) > 0 || c.Cluster.BootstrapExpect > 1) {
		problems = append(problems, c.problem("Cluster.Tls", "is required as soon as callers need credentials and there is more than one node: nodes call each other on "+
			"Api.GrpcAddress, and their certificates are their credentials; make them with honua tls ca and honua tls server, or leave out Auth and Api.Tls"))
	}
	return problems
}

// sameName reports identities that differ only in case, because they mean the same person.
func (c *Config) sameName(names []string) (problems Problems) {
	seen := map[string]string{}
	slices.Sort(names)
	for _, name := range names {
		if other, twice := seen[strings.ToLower(name)]; twice {
			problems = append(problems, c.problem("Auth.Identities."+name, "is the same identity as %q (keys are case-insensitive); keep one", other))
		}
		seen[strings.ToLower(name)] = name
	}
	return problems
}

// isSecureIssuer reports whether an issuer is reached with TLS, or on this machine.
func isSecureIssuer(u *url.URL) bool {
	local := loopback(u.Host) || loopback(u.Host+":80")
	return u.Scheme == "https" || (u.Scheme == "http" && local)
}
