package console

import (
	"net/http"
	"net/netip"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/network/origin"
)

// addressed reports whether the Host header of a request belongs to this node. An IP address is always accepted. A name
// must be configured, because the owner of any other name could make it resolve to this node and let a web page send
// requests here.
func (h *Handler) addressed(host string) bool {
	name := origin.HostName(host)
	return origin.IsLoopback(host) || isAddress(name) || h.hosts[name]
}

// refusesProxy reports whether a request is refused because it came through a proxy.
func (h *Handler) refusesProxy(r *http.Request) bool { return h.config.LocalOnly && origin.Proxied(r) }

func isAddress(name string) bool {
	_, err := netip.ParseAddr(name)
	return err == nil
}

// quoted returns a text from a client in quotes, cut to a short length.
func quoted(text string) string {
	if len(text) > 80 {
		text = text[:80]
	}
	return strconv.QuoteToASCII(text)
}
