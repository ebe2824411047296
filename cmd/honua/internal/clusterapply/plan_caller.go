package clusterapply

import (
	"crypto/x509"
	"net/url"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// Caller is the identity with which a run calls the cluster.
type Caller struct {
	// Name, Authentication and Groups are as honua whoami shows them.
	Name, Authentication string
	Groups               []string
	// Certificate is nil for a caller with a token.
	Certificate *x509.Certificate
	// FromDirectory is set for the directory's own admin certificate.
	FromDirectory bool
}

// checkCaller refuses settings that take the role admin from the caller, who could then neither finish nor undo the run.
func (p *planner) checkCaller() {
	for _, node := range p.Nodes {
		if !p.selected(node) {
			continue
		}
		next, changed := p.nextSettings(node)
		if next == nil || p.Caller.staysAdmin(next, changed) {
			continue
		}
		p.conflict("locks_out_caller", "", "the settings may lock out %s, who runs this command. Issue a certificate for another "+
			"admin with honua tls client --dir %s --name NAME --role admin, and pass it with --cert and --key", p.Caller.Name, p.quotedPath())
		return
	}
}

// nextSettings returns the settings that a node gets, or nil if the directory cannot manage it, and the keys that change.
func (p *planner) nextSettings(node Node) (*config.Config, config.Keys) {
	if node.Host.installed() {
		d := p.drifts[node.name()]
		return d.next, d.keys
	}
	content, err := node.Archive.Settings(nodearchive.Layout{})
	if err != nil { // the directory was checked before the survey
		return nil, nil
	}
	next, _ := config.Parse(node.name(), content, nextEnviron(node, nil)) // the host's check reports invalid variables
	return next, nil
}

// staysAdmin reports whether a node with the next settings is known to accept the caller as an admin.
func (c Caller) staysAdmin(next *config.Config, changed config.Keys) bool {
	unchanged := func(prefixes ...string) bool {
		return !slices.ContainsFunc(changed, func(key config.Key) bool {
			return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(strings.ToLower(key.Name), prefix) })
		})
	}
	roles, listed := rolesOf(next.Auth.Identities, c.Name)
	switch {
	case !next.AuthEnabled():
		return true
	case c.Authentication == auth.ByCertificate && listed:
		return includesAdmin(roles)
	case c.Authentication == auth.ByCertificate:
		wanted := tlsfiles.RoleURI(next.Cluster.Name, admin.Admin.String(), admin.AllEnvironments).String()
		return c.Certificate != nil && slices.ContainsFunc(c.Certificate.URIs, func(uri *url.URL) bool { return uri.String() == wanted })
	case c.Authentication == auth.ByOIDC:
		for _, group := range c.Groups {
			roles = append(roles, next.Auth.OIDC.Groups[group].Roles...)
		}
		return includesAdmin(roles) && unchanged("auth.oidc.issuer", "auth.oidc.audience", "auth.oidc.identityclaim", "auth.oidc.groupsclaim")
	case c.Authentication == auth.ByWorkload:
		return unchanged("auth.workloads")
	case c.Authentication == auth.ByToken: // a token of the cluster has its own roles
		return c.Name != auth.AdminTokenIdentity || (next.Auth.AdminToken != "" && unchanged("auth.admintoken"))
	}
	return false // the caller has no credentials, and will need some
}

func rolesOf(identities map[string]config.Access, name string) (roles []string, listed bool) {
	for identity, access := range identities {
		if strings.EqualFold(identity, name) {
			return slices.Clone(access.Roles), true
		}
	}
	return nil, false
}

func includesAdmin(roles []string) bool {
	grants, err := auth.ParseGrants(roles...)
	return err == nil && grants[admin.AllEnvironments] == admin.Admin
}
