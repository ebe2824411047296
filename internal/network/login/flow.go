package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/oauth2"
)

// flow is a sign-in that is under way.
type flow struct {
	session  *Session
	document Document
	config   *oauth2.Config
	verifier string
}

// begin finds the issuer's endpoints. The context that it returns has the HTTP client for them.
func (c *Client) begin(ctx context.Context) (context.Context, *flow, error) {
	client, err := c.httpClient()
	if err != nil {
		return nil, nil, err
	}
	if !SecureURL(c.Issuer) {
		return nil, nil, fmt.Errorf("the issuer %q is not an https URL", c.Issuer)
	}
	document, err := Discover(ctx, client, c.Issuer)
	if err != nil {
		return nil, nil, fmt.Errorf("the issuer cannot be asked: %w", err)
	}
	if document.Issuer != c.Issuer {
		return nil, nil, fmt.Errorf("the issuer %q calls itself %q: correct Auth.Oidc.Issuer", c.Issuer, document.Issuer)
	}
	for _, endpoint := range []string{document.Authorization, document.Token, cmp.Or(document.Device, c.Issuer), cmp.Or(document.Revocation, c.Issuer)} {
		if !SecureURL(endpoint) {
			return nil, nil, fmt.Errorf("the issuer's endpoint %q is not an https URL", endpoint)
		}
	}
	f := &flow{session: &Session{Client: *c, TokenURL: document.Token, RevocationURL: document.RevocationURL()}, document: document, verifier: oauth2.GenerateVerifier()}
	f.config = f.session.config()
	f.config.Endpoint.AuthURL = document.Authorization
	f.config.Endpoint.DeviceAuthURL = document.Device
	f.config.Scopes = document.ScopesFor(c.Scopes)
	return context.WithValue(ctx, oauth2.HTTPClient, client), f, nil
}

func (f *flow) finish(answer *oauth2.Token, err error) (*Session, error) {
	if err != nil {
		return nil, describe(err)
	}
	f.session.Granted = f.config.Scopes
	listed, _ := answer.Extra("scope").(string) // it may be omitted if all were granted (RFC 6749, section 5.1)
	if listed != "" {
		f.session.Granted = f.document.ScopesFor(strings.Fields(listed))
	}
	return f.session, f.session.accept(answer)
}

// WithDevice signs in by the device flow (RFC 8628). show tells the person where to enter which code, on any device.
func (c *Client) WithDevice(ctx context.Context, show func(page, code string)) (*Session, error) {
	ctx, f, err := c.begin(ctx)
	if err != nil {
		return nil, err
	}
	if f.document.Device == "" {
		return nil, errors.New("the issuer has no device flow: sign in without --device")
	}
	var challenge, verifier []oauth2.AuthCodeOption
	if f.document.isKeycloak() { // a client that requires PKCE there does so for this flow too
		challenge = append(challenge, oauth2.S256ChallengeOption(f.verifier))
		verifier = append(verifier, oauth2.VerifierOption(f.verifier))
	}
	device, err := f.config.DeviceAuth(ctx, challenge...)
	if err != nil {
		return nil, describe(err)
	}
	show(cmp.Or(device.VerificationURIComplete, device.VerificationURI), device.UserCode)
	return f.finish(f.config.DeviceAccessToken(ctx, device, verifier...))
}

// WithBrowser signs in with a browser on this machine (RFC 8252), which comes back to http://127.0.0.1:port/callback. Port 0
// means any. open sends the person to a page.
func (c *Client) WithBrowser(ctx context.Context, port uint16, open func(page string)) (*Session, error) {
	ctx, f, err := c.begin(ctx)
	if err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return nil, fmt.Errorf("the browser has no place to come back to: %w", err)
	}
	f.config.RedirectURL = "http://" + listener.Addr().String() + "/callback"
	state := rand.Text()
	back := make(chan url.Values, 1)
	server := &http.Server{Handler: callback(state, back), ReadHeaderTimeout: issuerTimeout}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) }) // it ends with Close
	defer serving.Wait()
	defer func() { _ = server.Close() }() // the browser has its answer

	open(f.config.AuthCodeURL(state, append(f.document.AuthOptions(), oauth2.S256ChallengeOption(f.verifier))...))
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("the browser did not come back; if it runs on another machine, use --device: %w", ctx.Err())
	case query := <-back:
		if query.Has("error") {
			return nil, refusal(query.Get("error"), query.Get("error_description"))
		}
		return f.finish(f.config.Exchange(ctx, query.Get("code"), oauth2.VerifierOption(f.verifier)))
	}
}

// callback passes on the first request that belongs to this sign-in, after it has answered it.
func callback(state string, back chan<- url.Values) http.HandlerFunc {
	const page = "You can close this page. The terminal says whether you are signed in.\n"
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("state") != state {
			http.Error(w, "This page belongs to another sign-in.", http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(page)))
		fmt.Fprint(w, page)
		_ = http.NewResponseController(w).Flush() // the browser may be gone
		select {
		case back <- r.URL.Query():
		default:
		}
	}
}
