package login

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// ErrEnded means that the person has to sign in again.
var ErrEnded = errors.New("the session has expired or was revoked")

const (
	// issuerTimeout limits one request to the issuer.
	issuerTimeout = 10 * time.Second
	// renewalMargin is how long before its end a token is renewed.
	renewalMargin = 30 * time.Second
)

// Client is the registration of the command line at an issuer.
type Client struct {
	Issuer string `json:"issuer"`
	ID     string `json:"clientId"`
	Secret string `json:"clientSecret,omitempty"`
	// Scopes are empty for the usual ones. Claims are those that the nodes read.
	Scopes []string `json:"scopes,omitempty"`
	Claims []string `json:"claims,omitempty"`
	// CAFile has authorities that are trusted beside the system's.
	CAFile string `json:"ca,omitempty"`
}

func (c *Client) httpClient() (*http.Client, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if c.CAFile != "" {
		pem, err := os.ReadFile(c.CAFile)
		if err != nil {
			return nil, err
		}
		config.RootCAs, err = x509.SystemCertPool()
		if err != nil {
			return nil, err
		}
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s holds no certificate", c.CAFile)
		}
	}
	return &http.Client{Timeout: issuerTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true}}, nil
}

// Session is a sign-in, as it is stored.
type Session struct {
	Client
	TokenURL      string `json:"tokenUrl"`
	RevocationURL string `json:"revocationUrl,omitempty"`
	// Token is what nodes accept until Expires, by this machine's clock.
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
	Refresh string    `json:"refresh,omitempty"`
	// Granted are the scopes that the issuer granted. Renewals repeat them, or Okta sends no ID token.
	Granted []string `json:"grantedScopes,omitempty"`
}

// Due reports whether the token should be renewed.
func (s *Session) Due() bool { return time.Until(s.Expires) < renewalMargin }

// Expired reports whether the token is of no use any more.
func (s *Session) Expired() bool { return time.Until(s.Expires) <= 0 }

func (s *Session) config() *oauth2.Config {
	return &oauth2.Config{ClientID: s.ID, ClientSecret: s.Secret, Endpoint: oauth2.Endpoint{TokenURL: s.TokenURL, AuthStyle: oauth2.AuthStyleInParams}}
}

// accept takes the tokens of an answer. The access token goes to the nodes only if they need it.
func (s *Session) accept(answer *oauth2.Token) error {
	s.Refresh = cmp.Or(answer.RefreshToken, s.Refresh)
	id, _ := answer.Extra("id_token").(string)
	claims := UnverifiedClaims(id)
	var issued, expires float64
	if json.Unmarshal(claims["exp"], &expires) != nil || json.Unmarshal(claims["iat"], &issued) != nil {
		return errors.New("the issuer sent no ID token")
	}
	// Some issuers date their tokens back, and this machine's clock may be behind. The earlier end is right in both cases.
	now := time.Now().Unix()
	s.Token = id
	s.Expires = time.Unix(min(int64(expires), now+int64(expires-issued)), 0)
	if slices.ContainsFunc(s.Claims, func(name string) bool { return claims[name] == nil }) {
		s.Token = joinTokens(id, answer.AccessToken)
		if !answer.Expiry.IsZero() && answer.Expiry.Before(s.Expires) { // Okta's access tokens can expire long before its ID tokens
			s.Expires = answer.Expiry.Round(0)
		}
	}
	return nil
}

// Renew replaces the tokens. If the issuer refuses for good, it forgets them and returns an error that wraps ErrEnded.
func (s *Session) Renew(ctx context.Context) error {
	if s.Refresh == "" {
		return ErrEnded
	}
	client, err := s.httpClient()
	if err != nil {
		return err
	}
	// An interrupted command must not lose the answer, because the issuer may give it only once.
	ctx = context.WithValue(context.WithoutCancel(ctx), oauth2.HTTPClient, client)
	// oauth2.Config cannot send scopes with a refresh token. This type lets its caller choose the grant.
	renewal := clientcredentials.Config{
		ClientID: s.ID, ClientSecret: s.Secret, TokenURL: s.TokenURL, AuthStyle: oauth2.AuthStyleInParams, Scopes: s.Granted,
		EndpointParams: url.Values{"grant_type": {"refresh_token"}, "refresh_token": {s.Refresh}},
	}
	answer, err := renewal.Token(ctx)
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && EndsSession(refused) {
		s.Token = ""
		s.Refresh = ""
		s.Expires = time.Time{}
		return fmt.Errorf("%w: %w", ErrEnded, describe(err))
	}
	if err != nil {
		return fmt.Errorf("the sign-in cannot be renewed: %w", describe(err))
	}
	return s.accept(answer)
}

// Revoke tells the issuer that the refresh token is not needed any more (RFC 7009), if it can be told.
func (s *Session) Revoke(ctx context.Context) error {
	if s.RevocationURL == "" || s.Refresh == "" {
		return nil
	}
	client, err := s.httpClient()
	if err != nil {
		return err
	}
	form := url.Values{"token": {s.Refresh}, "token_type_hint": {"refresh_token"}, "client_id": {s.ID}}
	if s.Secret != "" {
		form.Set("client_secret", s.Secret)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.RevocationURL, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	answer, err := client.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the issuer answers %s", answer.Status)
	}
	return nil
}

// describe shortens the library's error, which quotes the whole answer.
func describe(err error) error {
	refused, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	return refusal(cmp.Or(refused.ErrorCode, refused.Response.Status), refused.ErrorDescription)
}

func refusal(code, description string) error {
	return fmt.Errorf("the issuer answers %.300q", strings.TrimSuffix(Explain(code)+": "+description, ": "))
}
