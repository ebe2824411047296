package admission

import (
	"context"
	"net/netip"
	"strings"
)

type clientKey struct{}

// WithClient returns a context for the work of the client at a network address, with or without a port.
func WithClient(ctx context.Context, address string) context.Context {
	return context.WithValue(ctx, clientKey{}, clientAt(address))
}

func clientAt(address string) string {
	host, rest, _ := strings.Cut(address, ":")
	if !strings.Contains(rest, ":") { // not IPv6
		return host
	}
	host, _, _ = strings.Cut(strings.TrimPrefix(address, "["), "]")
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return address
	}
	if ip = ip.Unmap(); ip.Is6() { // one machine can use all addresses of its network
		ip = netip.PrefixFrom(ip, 64).Masked().Addr()
	}
	return ip.String()
}

// Client names the client for which a context works. It is empty for the node's own work.
func Client(ctx context.Context) string {
	name, _ := ctx.Value(clientKey{}).(string)
	return name
}
