// Package auth authenticates the callers of the admin API and resolves their roles.
//
// Callers prove who they are with a client certificate, a token of the cluster,
// or a token of an OpenID Connect provider. Identify handles one call: it first
// recognises the other nodes by their certificates, then looks for a token, and
// uses a client certificate only if there is no token. Roles come from the
// token in the replicated state, from the node's own settings (for names and
// groups), or from the certificate.
//
// Credentials that this node cannot check are not wrong: their error wraps admin.ErrUnverifiable, so that the client tries
// another node (I34).
//
// The leader checks commands that other nodes forward again, with Again, so that
// a revoked token stops working even if the other node does not know of it yet.
// The provider's keys are fetched when the first token arrives, so that a node
// can start while the provider is down. Each key set has its own lock.
//
// # OpenID Connect
//
// If an ID token lacks claims, the node queries the issuer's UserInfo endpoint. While that is down, users keep the
// roles in Auth.Identities, and a request that might depend on a group fails as unavailable.
//
// The node verifies the signature, issuer, audience, expiry and algorithm, and never accepts none or a shared-secret
// algorithm. A revoked signing key stops working within five minutes.
//
// Without a refresh token, a session expires with its ID token. Signing out invalidates the session on all nodes, and
// revokes the refresh token unless the issuer is Google.
package auth
