package server

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// ownSettings returns digests of the settings that say who may call this node.
// Each node has its own settings, but they should be the same on all nodes,
// because the leader checks forwarded commands by its own.
func (srv *Server) ownSettings() map[string]string {
	own := authDigests(&config.Config{Auth: srv.authSettings()})
	own["Api.Tls.CaFile"] = ""
	if srv.clientFiles != nil {
		own["Api.Tls.CaFile"] = srv.clientFiles.Authorities()
	}
	return own
}

// authDigests returns the digests of the section Auth. They only say whether
// there is an AdminToken, because it may be replaced on one node after the
// other.
func authDigests(c *config.Config) map[string]string {
	digests := map[string]string{}
	jobs := map[string]any{}
	for name, w := range c.Auth.Workloads {
		jobs[name] = []any{w.Issuer, w.Audience, w.Claims, sorted(w.Roles)}
	}
	for key, value := range map[string]any{
		"Auth.Enabled":          c.AuthEnabled(),
		"Auth.AdminToken":       c.Auth.AdminToken != "",
		"Auth.Identities":       canonical(c.Auth.Identities, true),
		"Auth.Workloads":        jobs,
		"Auth.Oidc.CliClientId": c.Auth.OIDC.CLIClientID,
		"Auth.Oidc": []any{
			c.Auth.OIDC.Issuer, c.Auth.OIDC.Audience, c.Auth.OIDC.IdentityClaim, c.Auth.OIDC.GroupsClaim,
			sorted(c.Auth.OIDC.Algorithms), canonical(c.Auth.OIDC.Groups, false),
		},
	} {
		digests[key] = digestOf(value)
	}
	return digests
}

// canonical returns equal values for maps with the same meaning.
func canonical(access map[string]config.Access, foldNames bool) [][]string {
	rows := [][]string{}
	for _, name := range slices.Sorted(maps.Keys(access)) {
		shown := name
		if foldNames {
			shown = pinned.Current.Lower(name)
		}
		rows = append(rows, append([]string{shown}, sorted(access[name].Roles)...))
	}
	slices.SortFunc(rows, func(a, b []string) int { return strings.Compare(a[0], b[0]) })
	return rows
}

func sorted(list []string) []string { return slices.Sorted(slices.Values(list)) }

func digestOf(value any) string {
	encoded, err := json.Marshal(value)
	if err != nil { // cannot happen with texts and lists of them
		return err.Error()
	}
	sum := sha256.Sum256(encoded)
	return hex.EncodeToString(sum[:8])
}
