// Package login signs a person in at an OpenID Connect issuer from a terminal, and keeps the sign-in alive. It also knows
// where issuers differ, for the console too. It verifies no token: the nodes do.
package login

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/oauth2"
)

// Document has members of the document in which an issuer describes itself (OpenID Connect Discovery, section 3).
type Document struct {
	Issuer        string   `json:"issuer"`
	Authorization string   `json:"authorization_endpoint"`
	Device        string   `json:"device_authorization_endpoint"`
	Token         string   `json:"token_endpoint"`
	UserInfo      string   `json:"userinfo_endpoint"`
	Keys          string   `json:"jwks_uri"`
	Revocation    string   `json:"revocation_endpoint"`
	Scopes        []string `json:"scopes_supported"`
	Claims        []string `json:"claims_supported"`
	Algorithms    []string `json:"id_token_signing_alg_values_supported"`
	AuthMethods   []string `json:"token_endpoint_auth_methods_supported"`
	Challenges    []string `json:"code_challenge_methods_supported"`
}

const maxDocumentBytes = 1 << 20

// Discover fetches the document of an issuer.
func Discover(ctx context.Context, client *http.Client, issuer string) (document Document, err error) {
	address := strings.TrimSuffix(issuer, "/") + "/.well-known/openid-configuration"
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return document, err
	}
	answer, err := client.Do(request)
	if err != nil {
		return document, err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return document, fmt.Errorf("%s answers %s", address, answer.Status)
	}
	if err := json.NewDecoder(io.LimitReader(answer.Body, maxDocumentBytes)).Decode(&document); err != nil {
		return document, fmt.Errorf("%s is not the JSON document of an issuer", address)
	}
	return document, nil
}

const (
	googleIssuer  = "https://accounts.google.com"
	offlineAccess = "offline_access"
)

// isKeycloak recognises Keycloak by the path of its token endpoint.
func (d *Document) isKeycloak() bool { return strings.Contains(d.Token, "/protocol/openid-connect/") }

// Renews reports whether the issuer can be expected to give refresh tokens.
func (d *Document) Renews() bool {
	return d.Issuer == googleIssuer || d.isKeycloak() || slices.Contains(d.Scopes, offlineAccess)
}

// ScopesFor returns the scopes to ask for: the configured ones with openid, or else the usual ones that the issuer supports,
// because some issuers refuse a request with an unknown one. Keycloak gives refresh tokens without offline_access; with it,
// they would outlive the person's session there.
func (d *Document) ScopesFor(configured []string) []string {
	switch {
	case slices.Contains(configured, "openid"):
		return configured
	case len(configured) > 0:
		return append([]string{"openid"}, configured...)
	}
	return slices.DeleteFunc([]string{"openid", "email", "profile", "groups", offlineAccess}, func(s string) bool {
		switch {
		case s == offlineAccess && d.isKeycloak():
			return true
		case len(d.Scopes) == 0:
			return s == "groups" || s == offlineAccess
		}
		return s != "openid" && !slices.Contains(d.Scopes, s)
	})
}

// AuthOptions returns what the address of the sign-in page needs beside the scopes. Google has no scope for refresh tokens.
// It gives one if it is asked for access_type=offline, and again only if the person agrees again
// (https://developers.google.com/identity/protocols/oauth2/web-server#offline).
func (d *Document) AuthOptions() []oauth2.AuthCodeOption {
	if d.Issuer == googleIssuer {
		return []oauth2.AuthCodeOption{oauth2.AccessTypeOffline, oauth2.ApprovalForce}
	}
	return nil
}

// RevocationURL returns where one refresh token can be revoked, or "". Google would revoke the person's grant for all
// devices and for all clients of the project.
func (d *Document) RevocationURL() string {
	if d.Issuer == googleIssuer {
		return ""
	}
	return d.Revocation
}

// EndsSession reports whether an issuer that answers a refresh token with this error will never accept it. Dex says
// invalid_request for a token that a sign-in elsewhere has replaced, but also, with status 500, during an outage.
func EndsSession(refused *oauth2.RetrieveError) bool {
	status := refused.Response.StatusCode
	if status >= http.StatusInternalServerError || status == http.StatusTooManyRequests {
		return false
	}
	return slices.Contains([]string{
		"invalid_grant", "invalid_request", "access_denied", "interaction_required", "login_required", "consent_required",
	}, refused.ErrorCode)
}

// Explain returns an issuer's error code, with the remedy if there is one.
func Explain(code string) string {
	if code == "invalid_scope" {
		return code + " (list the scopes of this client in Auth.Oidc.Scopes)"
	}
	return code
}

// SecureURL reports whether tokens may be sent to an address: with TLS, or on this machine.
func SecureURL(address string) bool {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" {
		return false
	}
	local := u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback()
	return u.Scheme == "https" || (u.Scheme == "http" && local)
}
