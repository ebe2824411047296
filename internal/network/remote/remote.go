// Package remote identifies the client behind the remote address of a connection, for logs and rate limits.
package remote

import (
	"net"
	"net/netip"
	"strings"
)

// Host strips the port from a host:port address, so that all connections from one host have the same name.
func Host(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// Client returns the key under which a client is rate-limited: its IPv4 address, or its IPv6 /64 network, because one
// machine can use every address in it. The port is optional.
func Client(address string) string {
	host, rest, _ := strings.Cut(address, ":")
	if !strings.Contains(rest, ":") { // not IPv6
		return host
	}
	host, _, _ = strings.Cut(strings.TrimPrefix(address, "["), "]")
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return address
	}
	ip = ip.Unmap()
	if ip.Is6() {
		ip = netip.PrefixFrom(ip, 64).Masked().Addr()
	}
	return ip.String()
}
