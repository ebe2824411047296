package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// ErrConfig says that a Config cannot be used.
var ErrConfig = connection.ErrConfig

// Config says which nodes to call and how.
type Config struct {
	// Addresses are the gRPC addresses of nodes as host:port, the preferred one first. At least one is required.
	Addresses []string
	// TLS encrypts the connections. If it is nil, everything is sent in plain text.
	TLS *tls.Config
	// CertFile is the file of the caller's certificate in TLS, for messages.
	CertFile string
	// Token is sent with each call. Without TLS it is only accepted for loopback addresses.
	Token string
	// TokenSource is used instead of Token for tokens that change. It is called before each attempt, from several
	// goroutines. Its tokens go only to Addresses, never to a leader that an answer names.
	TokenSource func(context.Context) (string, error)
	// Timeout limits a call whose context has no deadline. Default 10 s.
	Timeout time.Duration
	// ConnectTimeout limits one connection attempt. Default 200 ms, or 2 s with TLS.
	ConnectTimeout time.Duration
	// AttemptTimeout is how long a connected node may take to answer before another one is asked. It doubles each time
	// that a node does not answer within one call. It does not limit a change that cannot be repeated. Default 3 s.
	AttemptTimeout time.Duration
	// GiveUp is the time after which a call fails if no node can be reached. Default 2 s. With a negative value, the
	// client tries until the call's deadline.
	GiveUp time.Duration
	// Logger receives failovers at level Debug. It can be nil.
	Logger *slog.Logger
	// DialOptions are added to the options of each connection, for tests and instrumentation.
	DialOptions []grpc.DialOption
}

// Validate checks the configuration and returns an error that wraps ErrConfig.
func (c Config) Validate() error {
	if len(c.Addresses) == 0 {
		return fmt.Errorf("%w: Addresses is required", ErrConfig)
	}
	for _, address := range c.Addresses {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return fmt.Errorf("%w: %q is not host:port", ErrConfig, address)
		}
		if c.hasToken() && c.TLS == nil && !connection.Loopback(address) {
			return fmt.Errorf("%w: a token is not sent to %s without TLS; name the cluster's CA", ErrConfig, address)
		}
	}
	if c.Timeout < 0 || c.ConnectTimeout < 0 || c.AttemptTimeout < 0 {
		return fmt.Errorf("%w: timeouts must not be negative", ErrConfig)
	}
	return nil
}

func (c Config) hasToken() bool { return c.Token != "" || c.TokenSource != nil }

// mayFollow reports whether a leader's address in an answer may be called, with the caller's credentials.
func (c Config) mayFollow(address string) bool {
	if slices.Contains(c.Addresses, address) {
		return true
	}
	tokenIsSafe := c.Token == "" || c.TLS != nil || connection.Loopback(address)
	return c.TokenSource == nil && tokenIsSafe
}

func (c Config) withDefaults() Config {
	connect := 200 * time.Millisecond
	if c.TLS != nil {
		connect = 2 * time.Second
	}
	c.Timeout = cmp.Or(c.Timeout, 10*time.Second)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, connect)
	c.AttemptTimeout = cmp.Or(c.AttemptTimeout, 3*time.Second)
	c.GiveUp = cmp.Or(c.GiveUp, 2*time.Second)
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	return c
}
