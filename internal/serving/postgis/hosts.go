package postgis

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

// host is one server of a connection string.
type host struct {
	name string
	port uint16
}

func hostOf(attempt *pgconn.FallbackConfig) host { return host{attempt.Host, attempt.Port} }

// attemptsOf returns what a connection tries, in order. A host has two attempts if TLS is optional.
func attemptsOf(c *pgconn.Config) []*pgconn.FallbackConfig {
	first := &pgconn.FallbackConfig{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}
	return append([]*pgconn.FallbackConfig{first}, c.Fallbacks...)
}

// lookupTimeout limits the resolution of all host names for failoverTimeout.
const lookupTimeout = 2 * time.Second

// failoverTimeout returns how long a connection may wait for other addresses before it tries the last one. pgx tries each
// address of each attempt, and starts a new timeout whenever the address changes.
func failoverTimeout(ctx context.Context, c *pgconn.Config) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	resolved := map[string][]string{}
	var addresses []host
	for _, attempt := range attemptsOf(c) {
		if resolved[attempt.Host] == nil {
			resolved[attempt.Host] = resolve(ctx, c, attempt)
		}
		for _, ip := range resolved[attempt.Host] {
			addresses = append(addresses, host{ip, attempt.Port})
		}
	}
	return time.Duration(len(slices.Compact(addresses))-1) * c.ConnectTimeout
}

// resolve returns the IP addresses of a host, or else its name.
func resolve(ctx context.Context, c *pgconn.Config, attempt *pgconn.FallbackConfig) []string {
	if network, _ := pgconn.NetworkAddress(attempt.Host, attempt.Port); network == "tcp" {
		if ips, _ := c.LookupFunc(ctx, attempt.Host); len(ips) > 0 {
			return ips
		}
	}
	return []string{attempt.Host}
}

// FailoverTimeout implements registry.FailoverDriver.
func (d *Driver) FailoverTimeout(connectionString string) time.Duration {
	config, err := parseConnection(connectionString)
	if err != nil {
		return 0 // Open reports it
	}
	return failoverTimeout(context.Background(), &config.ConnConfig.Config) //nolint:forbidigo // the released interface has no context
}

// preferPrimary makes pgx return to a standby only if no host is the primary. The error has no cause, so its text must
// not be used.
func preferPrimary(ctx context.Context, conn *pgconn.PgConn) error {
	err := pgconn.ValidateConnectTargetSessionAttrsPrimary(ctx, conn)
	if errors.Is(err, pgconn.ErrStandbyConnection) {
		return new(pgconn.NotPreferredError)
	}
	return err
}

// hostOrder remembers the host that last accepted a connection of a pool.
type hostOrder struct{ working atomic.Pointer[host] }

// apply makes one new connection try that host first, and report which host accepts it.
func (o *hostOrder) apply(c *pgconn.Config) {
	first := host{c.Host, c.Port}
	if !slices.ContainsFunc(c.Fallbacks, func(other *pgconn.FallbackConfig) bool { return hostOf(other) != first }) {
		return
	}
	working := o.working.Load()
	var preferred, others []*pgconn.FallbackConfig
	for _, attempt := range attemptsOf(c) {
		if working != nil && hostOf(attempt) == *working {
			preferred = append(preferred, attempt)
		} else {
			others = append(others, attempt)
		}
	}
	attempts := slices.Concat(preferred, others)
	c.Host = attempts[0].Host
	c.Port = attempts[0].Port
	c.TLSConfig = attempts[0].TLSConfig
	c.Fallbacks = attempts[1:]
	o.observe(c, attempts)
}

// observe maps the address of an established connection back to its host, which pgconn does not report.
func (o *hostOrder) observe(c *pgconn.Config, attempts []*pgconn.FallbackConfig) {
	resolved := map[string][]string{}
	lookup := c.LookupFunc
	c.LookupFunc = func(ctx context.Context, name string) ([]string, error) {
		ips, err := lookup(ctx, name)
		resolved[name] = ips
		return ips, err
	}
	var dialed atomic.Value // cancel requests dial too, from another goroutine
	dial := c.DialFunc
	c.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		dialed.Store(address)
		return dial(ctx, network, address)
	}
	c.AfterConnect = func(context.Context, *pgconn.PgConn) error {
		for _, attempt := range attempts {
			for _, name := range append([]string{attempt.Host}, resolved[attempt.Host]...) {
				if _, address := pgconn.NetworkAddress(name, attempt.Port); address == dialed.Load() {
					o.working.Store(new(hostOf(attempt)))
				}
			}
		}
		return nil
	}
}
