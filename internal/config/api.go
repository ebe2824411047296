package config

import (
	"net"
	"net/netip"
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/internal/network/origin"
)

// API has the addresses and the certificate of the node's servers.
type API struct {
	// GRPCAddress and HTTPAddress are the addresses to listen on, as "host:port".
	GRPCAddress string
	HTTPAddress string
	// MetricsAddress is the same as HTTPAddress if it is not configured.
	MetricsAddress string
	// PublicURL is the address at which clients reach the layers and the console, without a slash at its end.
	PublicURL string
	// DefaultEnvironment is the environment at /ogc. Empty: the one that was there before.
	DefaultEnvironment string
	// TrustedProxies are the proxies whose headers about clients count. Nil: those on this machine.
	TrustedProxies []netip.Prefix
	TLS            TLS
}

func (a *API) describe(t *table) {
	one(t, "GrpcAddress", address(), &a.GRPCAddress, defaultsTo(":7700"), "Where the gRPC admin API listens.")
	one(t, "HttpAddress", address(), &a.HTTPAddress, defaultsTo(":5000"), "Where OGC API Features, health checks and webhooks listen.")
	one(t, "MetricsAddress", address(), &a.MetricsAddress, derived("Api.HttpAddress"), "Where /metrics listens.")
	one(t, "PublicUrl", webAddress(), &a.PublicURL, derived("the URL of each request"),
		"The URL at which clients reach the layers and the console through a proxy, with the path that the proxy adds, such as https://gis.example.org/geo. All links start with it.")
	one(t, "DefaultEnvironment", plain(), &a.DefaultEnvironment, derived("the only environment, or production"),
		"The environment whose layers are at /ogc. All are at /environments/<name>/ogc.")
	list(t, "TrustedProxies", network(), &a.TrustedProxies,
		"IP addresses and CIDR ranges of trusted proxies. Their headers Forwarded and X-Forwarded-Proto, -Host, -Prefix and -For say "+
			"how clients reach a node that has several names. Default: loopback addresses.")
	t.section("Tls", func(t *table) {
		a.TLS.describe(t, "Verifies client certificates; without it, Cluster.Tls.CaFile does.",
			"Without it the gRPC port uses Cluster.Tls, and HTTP has no TLS.")
	})
}

// webAddress is an address of web pages, with or without a path.
func webAddress() kind[string] {
	return kind[string]{name: "string", example: `"https://gis.example.org/geo"`, parse: func(s string) (string, error) {
		if _, ok := origin.Parse(s); !ok && s != "" {
			return "", parseError("is not an HTTP or HTTPS URL; write https://gis.example.org, or https://gis.example.org/geo if the proxy adds a path")
		}
		return strings.TrimRight(s, "/"), nil
	}}
}

// network is an IP address, or a network with the length of its prefix.
func network() kind[netip.Prefix] {
	return kind[netip.Prefix]{name: "address or network", example: `"10.0.0.0/8"`, parse: func(s string) (netip.Prefix, error) {
		if address, err := netip.ParseAddr(s); err == nil {
			address = address.Unmap().WithZone("")
			return netip.PrefixFrom(address, address.BitLen()), nil
		}
		found, err := netip.ParsePrefix(s)
		if err != nil {
			return found, parseError("is neither an IP address nor a network such as 10.0.0.0/8")
		}
		return found.Masked(), nil
	}}
}

// public reports whether a proxy lets people on other machines reach this node.
func (a *API) public() bool {
	at, err := url.Parse(a.PublicURL)
	hasPublicHost := err == nil && at.Host != "" && !loopback(net.JoinHostPort(at.Hostname(), "0"))
	return len(a.TrustedProxies) > 0 || hasPublicHost
}
