package connection

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// The variables that stand in for flags.
const (
	EnvContext = "HONUA_CONTEXT"
	EnvAddress = "HONUA_ADDRESS"
	EnvCA      = "HONUA_CA"
	EnvCert    = "HONUA_CERT"
	EnvKey     = "HONUA_KEY"
	EnvToken   = "HONUA_TOKEN"
)

// Options are what a caller has said with flags. All may be empty.
type Options struct{ Context, Address, CA, Cert, Key, Token string }

// WithEnvironment fills the empty options from the variables.
func (o Options) WithEnvironment(env func(string) string) Options {
	return Options{
		Context: cmp.Or(o.Context, env(EnvContext)), Address: cmp.Or(o.Address, env(EnvAddress)), CA: cmp.Or(o.CA, env(EnvCA)),
		Cert: cmp.Or(o.Cert, env(EnvCert)), Key: cmp.Or(o.Key, env(EnvKey)), Token: cmp.Or(o.Token, env(EnvToken)),
	}
}

// Target has the nodes to call and the credentials for them, as in client.Config.
type Target struct {
	Addresses   []string
	TLS         *tls.Config
	CertFile    string
	Token       string
	TokenSource func(context.Context) (string, error)
	// Context is the context in use, if any. Ignored is one that the caller named together with addresses that it lacks.
	Context, Ignored string

	// allowed limits the addresses if the credentials are those of the context.
	allowed []string
}

// At returns the target with other addresses. It fails if credentials of a context would leave that context.
func (c Target) At(addresses []string) (Target, error) {
	if c.allowed != nil && !containsAll(c.allowed, addresses) {
		return Target{}, fmt.Errorf("%w: the credentials of the context %s are not sent to %s: name all nodes in the context", ErrConfig, c.Context, strings.Join(addresses, ","))
	}
	c.Addresses = addresses
	return c, nil
}

func containsAll(list, wanted []string) bool {
	return !slices.ContainsFunc(wanted, func(one string) bool { return !slices.Contains(list, one) })
}

// Resolve returns the target of a caller. Flags win over variables, and both over the context. A context counts only for its
// own addresses, and its credentials only if the caller gives none.
func Resolve(flags Options, env func(string) string) (Target, error) {
	o := flags.WithEnvironment(env)
	addresses, err := ParseAddresses(cmp.Or(o.Address, DefaultAddress))
	if err != nil {
		return Target{}, err
	}
	target := Target{Addresses: addresses, Token: o.Token}
	if o.Token == "" {
		target.TokenSource = workloadToken(env)
	}
	store := NewStore(env)
	name, saved, err := store.selected(o)
	switch {
	case err != nil:
		return Target{}, err
	case saved == nil || (o.Address != "" && !containsAll(saved.Addresses, addresses)):
		target.Ignored = o.Context
		name = ""
		saved = &Context{}
	case o.Address == "":
		target.Addresses = saved.Addresses
	}
	if o.Token+o.Cert+o.Key == "" && target.TokenSource == nil && saved.Credential() != noCredential {
		o.Cert = saved.Cert
		o.Key = saved.Key
		target.allowed = saved.Addresses
		target.TokenSource = store.tokenSource(name, saved)
	}
	target.Context = name
	target.CertFile = o.Cert
	target.TLS, err = (&Context{TLS: saved.TLS, CA: cmp.Or(o.CA, saved.CA), Cert: o.Cert, Key: o.Key}).LoadTLS()
	if err == nil && o.Cert != "" && target.Token == "" && target.TokenSource == nil {
		alwaysPresentCertificate(target.TLS)
	}
	return target, err
}

// alwaysPresentCertificate makes a node say that it does not trust the client's only credential. Go omits a certificate whose
// CA the node does not list, and the node then reports that there are no credentials.
func alwaysPresentCertificate(config *tls.Config) {
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &config.Certificates[0], nil }
}

// selected returns the context that the options name, else the current one, else nil.
func (s Store) selected(o Options) (string, *Context, error) {
	all, err := s.Load()
	switch {
	case err != nil && o.Context == "" && (o.Address != "" || errors.Is(err, fs.ErrPermission)):
		return "", nil, nil // a script, or a command under sudo, does not depend on somebody's contexts
	case err != nil:
		return "", nil, err
	}
	name := cmp.Or(o.Context, all.Current)
	if name == "" {
		return "", nil, nil
	}
	saved, err := all.Get(name)
	return name, saved, err
}
