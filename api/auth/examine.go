package auth

import (
	"context"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/network/login"
)

// Authorities reads the certificates in a PEM file. The result is nil for no file, which means those of the system.
func Authorities(path string) (*x509.CertPool, error) {
	if path == "" {
		return nil, nil //nolint:nilnil // nil stands for the system's authorities
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(data) {
		return nil, fmt.Errorf("%s holds no PEM certificate", path)
	}
	return pool, nil
}

// Finding is a setting below Auth.Oidc that does not fit what the issuer says of itself.
type Finding struct{ Key, Message string }

// Examine reads the issuer's documents, and returns what does not fit. groups means that groups have roles here.
func (o *OIDC) Examine(ctx context.Context, groups bool) []Finding {
	if o.config.KeysFile != "" { // NewOIDC has read it, and the issuer is never contacted
		return nil
	}
	document, err := login.Discover(ctx, o.client, o.config.Issuer)
	if err != nil {
		return []Finding{{"Issuer", fmt.Sprintf("cannot be asked, so that nobody can sign in there: %v", err)}}
	}
	var found []Finding
	add := func(key, format string, args ...any) {
		found = append(found, Finding{key, fmt.Sprintf(format, args...)})
	}
	if document.Issuer != o.config.Issuer {
		add("Issuer", "calls itself %q, and no token is accepted while the setting has another spelling", document.Issuer)
	}
	keys := &keySet{url: document.Keys, client: o.client, algorithms: o.algorithms(), now: o.config.Now, log: o.config.Logger}
	if _, err := keys.fetch(ctx); err != nil {
		add("Issuer", "shows no keys, without which no token is accepted: %v", err)
	}
	lacks := func(list []string, one string) bool { return len(list) > 0 && !slices.Contains(list, one) }
	if signs := document.Algorithms; len(signs) > 0 && !slices.ContainsFunc(signs, func(a string) bool { return slices.Contains(o.config.Algorithms, a) }) {
		add("Algorithms", "has none of the algorithms with which the issuer signs: %s", strings.Join(signs, ", "))
	}
	if lacks(document.Claims, o.config.IdentityClaim) {
		add("IdentityClaim", "is %s, which is not among the claims that the issuer lists: check that its ID tokens have it", o.config.IdentityClaim)
	}
	// Dex lists groups only as a scope, which adds the claim of that name.
	byScope := slices.Contains(document.Scopes, o.config.GroupsClaim)
	if groups && !byScope && lacks(document.Claims, o.config.GroupsClaim) {
		add("GroupsClaim", "is %s, which is not among the claims that the issuer lists: check that its ID tokens have it, or groups have no role", o.config.GroupsClaim)
	}
	if o.config.ClientID == "" {
		return found
	}
	if document.Authorization == "" || document.Token == "" {
		add("ClientId", "has no effect: the issuer has no page on which people sign in")
	}
	if lacks(document.Challenges, "S256") {
		add("ClientId", "needs an issuer with PKCE and S256 (code_challenge_methods_supported), which this one does not list")
	}
	if !document.Renews() {
		add("ClientId", "lets people sign in only for as long as an ID token is valid: allow the scope offline_access for this client at the issuer")
	}
	return found
}
