package auth

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/network/login"
)

// Recognizes reports whether a token is addressed to this cluster, valid or not. Reverse proxies pass on their own
// passwords and tokens, which are not.
func (a *Authenticator) Recognizes(token string) bool {
	if strings.HasPrefix(token, TokenPrefix) || isSession(token) {
		return true
	}
	if isAdmin, _ := a.isAdminToken(token); isAdmin { // if the file cannot be read, a proxy's password must not fail every read
		return true
	}
	if strings.Count(token, ".") != 2 {
		return false
	}
	claims := login.UnverifiedClaims(token)
	if slices.ContainsFunc(a.roles.Load().Workloads, func(w Workload) bool { return w.Issuer.isAddressee(claims) }) {
		return true
	}
	if issuer, ok := a.config.OIDC.(*OIDC); ok {
		return issuer.isAddressee(claims)
	}
	return a.config.OIDC != nil // only the Verifier can tell
}

// isAddressee reports whether unverified claims name this issuer and one of its audiences.
func (o *OIDC) isAddressee(claims claimSet) bool {
	return textClaim(claims["iss"]) == o.config.Issuer && o.forUs(textsClaim(claims["aud"]))
}
