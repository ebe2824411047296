package postgis

import (
	"context"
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

// failoverTimeout returns the sum of the connect timeouts of all hosts but one.
func failoverTimeout(c *pgconn.Config) time.Duration {
	hosts := map[host]bool{}
	for _, attempt := range attemptsOf(c) {
		hosts[hostOf(attempt)] = true
	}
	return time.Duration(len(hosts)-1) * c.ConnectTimeout
}

// FailoverTimeout implements registry.FailoverDriver.
func (d *Driver) FailoverTimeout(connectionString string) time.Duration {
	config, err := parseConnection(connectionString)
	if err != nil {
		return 0 // Open reports it
	}
	return failoverTimeout(&config.ConnConfig.Config)
}

// hostOrder remembers the host that last accepted a connection of a pool.
type hostOrder struct{ working atomic.Pointer[host] }

// apply makes one new connection try that host first, and report which host accepts it.
func (o *hostOrder) apply(c *pgconn.Config) {
	if failoverTimeout(c) == 0 {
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
	c.Host, c.Port, c.TLSConfig = attempts[0].Host, attempts[0].Port, attempts[0].TLSConfig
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
