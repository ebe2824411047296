package connection

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/gofrs/flock"

	"github.com/honua-io/honua-gitops/internal/network/login"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// EnvContextsFile names the file of the contexts, instead of honua/contexts.json in the user's folder for settings.
const EnvContextsFile = "HONUA_CONTEXTS_FILE"

// Context is a cluster and the credentials for it. Its paths are absolute.
type Context struct {
	Addresses []string `json:"addresses"`
	// TLS encrypts the connections even without CA, which means the system's authorities.
	TLS   bool           `json:"tls,omitempty"`
	CA    string         `json:"ca,omitempty"`
	Cert  string         `json:"cert,omitempty"`
	Key   string         `json:"key,omitempty"`
	Token string         `json:"token,omitempty"`
	Login *login.Session `json:"login,omitempty"`
}

// noCredential is the Credential of a context that has only addresses.
const noCredential = "none"

// Credential names the kind of the context's credentials.
func (c *Context) Credential() string {
	switch {
	case c.Login != nil:
		return "login"
	case c.Token != "":
		return "token"
	case c.Cert != "":
		return "certificate"
	}
	return noCredential
}

// LoadTLS returns the TLS configuration for the gRPC connections of the context, or nil for none.
func (c *Context) LoadTLS() (*tls.Config, error) {
	config, err := LoadTLS(c.CA, c.Cert, c.Key)
	if config == nil && err == nil && c.TLS {
		config = &tls.Config{MinVersion: tls.VersionTLS13}
	}
	if err != nil || c.CA == "" {
		return config, err
	}
	ca, err := os.ReadFile(c.CA)
	if err != nil {
		return nil, fmt.Errorf("%w: CA file: %w", ErrConfig, err)
	}
	config.NextProtos = append([]string{"h2"}, tlsfiles.TrustHints(ca)...) // for a node that has a web certificate too
	return config, nil
}

// Contexts is the content of the file.
type Contexts struct {
	Current string              `json:"current"`
	ByName  map[string]*Context `json:"contexts"`
}

// Get returns a context, or an error that names the others.
func (c *Contexts) Get(name string) (*Context, error) {
	if found := c.ByName[name]; found != nil {
		return found, nil
	}
	known := cmp.Or(strings.Join(slices.Sorted(maps.Keys(c.ByName)), ", "), "none")
	return nil, fmt.Errorf("%w: there is no context %q (known: %s); honua login and honua context add create one", ErrConfig, name, known)
}

// Store is the file of a user's contexts. It has mode 0600, and several processes may use it at once.
type Store struct{ path string }

// NewStore returns the store that the variables name. A user without a home has no contexts.
func NewStore(env func(string) string) Store {
	if path := env(EnvContextsFile); path != "" {
		return Store{path}
	}
	folder := cmp.Or(env("XDG_CONFIG_HOME"), env("APPDATA"))
	if folder == "" && env("HOME") == "" {
		return Store{}
	}
	return Store{filepath.Join(cmp.Or(folder, filepath.Join(env("HOME"), ".config")), "honua", "contexts.json")}
}

// Load reads the contexts. A file that is missing or empty has none.
func (s Store) Load() (*Contexts, error) {
	all := &Contexts{}
	content, err := os.ReadFile(s.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	content = bytes.TrimSpace(charset.DecodeUnchecked(content))
	if len(content) > 0 {
		if err := json.Unmarshal(content, all); err != nil {
			return nil, fmt.Errorf("%w: %s: %w; correct the file, or delete it and sign in again", ErrConfig, s.path, err)
		}
	}
	if all.ByName == nil {
		all.ByName = map[string]*Context{}
	}
	maps.DeleteFunc(all.ByName, func(_ string, c *Context) bool { return c == nil })
	return all, nil
}

// usable reports whether contexts can be saved, which they cannot without a home or in /dev/null.
func (s Store) usable() bool {
	info, err := os.Stat(s.path)
	return s.path != "" && (err != nil || info.Mode().IsRegular())
}

// Update changes the contexts while no other process does. It writes nothing if change fails.
func (s Store) Update(change func(*Contexts) error) error {
	if !s.usable() {
		return fmt.Errorf("%w: there is no file for contexts: set HOME or %s", ErrConfig, EnvContextsFile)
	}
	if err := os.MkdirAll(filepath.Dir(s.path), 0o700); err != nil {
		return err
	}
	lock := flock.New(s.path + ".lock")
	if err := lock.Lock(); err != nil {
		return fmt.Errorf("lock %s: %w", s.path, err)
	}
	defer func() { _ = lock.Unlock() }()
	all, err := s.Load()
	if err != nil {
		return err
	}
	if err := change(all); err != nil {
		return err
	}
	content, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return err
	}
	return durable.WriteFile(s.path, append(content, '\n'))
}

// tokenSource returns the source of a context's token, or nil if it has none.
func (s Store) tokenSource(name string, saved *Context) func(context.Context) (string, error) {
	if saved.Login == nil {
		if saved.Token == "" {
			return nil
		}
		return func(context.Context) (string, error) { return saved.Token, nil }
	}
	var mu sync.Mutex
	session := saved.Login
	return func(ctx context.Context) (string, error) {
		mu.Lock()
		defer mu.Unlock()
		if session.Due() {
			renewed, err := s.renew(ctx, name, saved.Addresses)
			switch {
			case err == nil:
				session = renewed
			case session.Expired():
				return "", fmt.Errorf("context %s: %w; sign in again: honua login --context %[1]s", name, err)
			}
		}
		return session.Token, nil
	}
}

// renew renews a sign-in under the lock, unless another process has just done so: an issuer may end a session whose refresh
// token comes twice.
func (s Store) renew(ctx context.Context, name string, addresses []string) (session *login.Session, err error) {
	var refusal error
	err = s.Update(func(all *Contexts) error {
		saved := all.ByName[name]
		if saved == nil || saved.Login == nil || !containsAll(saved.Addresses, addresses) {
			return login.ErrEnded
		}
		session = saved.Login
		if session.Due() {
			refusal = session.Renew(ctx) // the session is stored in any case, because its refresh token may have changed
		}
		return nil
	})
	return session, cmp.Or(err, refusal)
}
