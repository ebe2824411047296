package admission

import (
	"context"
	"net/netip"
)

type clientKey struct{}

// WithClient returns a context for the work of the client at a network address, with or without a port.
func WithClient(ctx context.Context, address string) context.Context {
	ip, err := netip.ParseAddr(address)
	if withPort, portErr := netip.ParseAddrPort(address); portErr == nil {
		ip, err = withPort.Addr(), nil
	}
	if err == nil {
		if ip = ip.Unmap(); ip.Is6() { // one machine can use all addresses of its network
			ip = netip.PrefixFrom(ip, 64).Masked().Addr()
		}
		address = ip.String()
	}
	return context.WithValue(ctx, clientKey{}, address)
}

// Client names the client for which a context works. It is empty for the node's own work.
func Client(ctx context.Context) string {
	name, _ := ctx.Value(clientKey{}).(string)
	return name
}
