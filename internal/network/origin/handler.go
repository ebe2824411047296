package origin

import (
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
)

// Config says at which addresses clients reach a node.
type Config struct {
	// Public is the address at which all clients reach the node. The zero value means that each request tells.
	Public Origin
	// Proxies are the networks whose headers about the client count. Nil: loopback addresses.
	Proxies []netip.Prefix
}

// trusts reports whether an address belongs to a proxy whose headers count, and whether the settings name it.
func (c Config) trusts(address netip.Addr) (trusted, named bool) {
	if c.Proxies == nil {
		return address.IsLoopback(), false
	}
	for _, network := range c.Proxies {
		if network.Contains(address) {
			return true, true
		}
	}
	return false, false
}

// IsProxy reports whether the remote host:port of a connection is that of a trusted proxy.
func (c Config) IsProxy(address string) bool {
	trusted, _ := c.trusts(addressOf(address))
	return trusted
}

// Handler lets next answer each request as if there were no proxy: the path has no prefix, and RemoteAddr is the address
// of the client. Origin.Of gives next the address at which the client reached the node, and redirects to a path of the
// node lead there.
func (c Config) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		trusted, named := c.trusts(addressOf(r.RemoteAddr))
		viaProxy := trusted && (named || isForwarded(r.Header))
		if c.Public.Host == "" && !viaProxy {
			next.ServeHTTP(w, r)
			return
		}
		o := direct(r)
		var p passed
		if trusted {
			p = passedOn(r.Header, func(address netip.Addr) bool { trusted, _ := c.trusts(address); return trusted })
		}
		if c.Public.Host != "" {
			o = c.Public
		} else {
			o = Origin{Scheme: first(p.scheme, o.Scheme), Host: first(p.host, o.Host), Path: p.path}
		}
		o.Vouched = named
		r = o.in(r)
		if p.client.IsValid() {
			r.RemoteAddr = net.JoinHostPort(p.client.String(), "0")
		}
		r.URL = withoutPrefix(r.URL, o.Path)
		next.ServeHTTP(&redirecting{ResponseWriter: w, origin: o}, r)
	})
}

func first(one, other string) string {
	if one != "" {
		return one
	}
	return other
}

// Proxied reports whether a request shows signs of a proxy. By default nginx adds no header, but it speaks HTTP/1.0, which no
// browser does. A proxy can hide all signs, so false proves nothing.
func Proxied(r *http.Request) bool {
	_, page, named := strings.Cut(r.Header.Get("Origin"), "://")
	if site := r.Header.Get("Sec-Fetch-Site"); site == "cross-site" || site == "same-site" {
		named = false // the page is on another server, so its name says nothing about a proxy
	}
	proxyHeaders := isForwarded(r.Header) || r.Header.Get("Via") != "" || r.Header.Get("X-Real-Ip") != ""
	otherHost := named && !strings.EqualFold(page, r.Host)
	return proxyHeaders || otherHost || !r.ProtoAtLeast(1, 1)
}

func isForwarded(header http.Header) bool {
	for _, name := range []string{"Forwarded", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Prefix", "X-Forwarded-For"} {
		if len(header[name]) > 0 {
			return true
		}
	}
	return false
}

// withoutPrefix returns a URL without the path that a proxy adds. Some proxies remove it themselves. A second slash at the
// beginning, which nginx leaves if only one of its two paths ends with a slash, is removed too.
func withoutPrefix(u *url.URL, prefix string) *url.URL {
	path := u.EscapedPath()
	if rest, ok := strings.CutPrefix(path, prefix); ok && prefix != "" && (isNodePath(rest) || !isNodePath(path)) {
		if rest == "" || rest[0] == '/' {
			path = rest
		}
	}
	path = "/" + strings.TrimLeft(path, "/")
	plain, err := url.PathUnescape(path)
	if err != nil || path == u.EscapedPath() {
		return u
	}
	inner := *u
	inner.Path = plain
	inner.RawPath = path
	return &inner
}

// isNodePath reports whether a path begins with one that nodes answer. It decides whether a proxy has left its prefix in
// the path, if the prefix itself looks like a path of a node.
func isNodePath(path string) bool {
	begin, rest, _ := strings.Cut(strings.TrimLeft(path, "/"), "/")
	switch begin {
	case "ogc", "environments", "ui", "health", "metrics", "webhooks":
		return true
	case "v1":
		return rest == "ogc" || strings.HasPrefix(rest, "ogc/")
	}
	return false
}

// redirecting makes the address of redirects to a path of the node complete.
type redirecting struct {
	http.ResponseWriter
	origin Origin
}

func (w *redirecting) WriteHeader(status int) {
	if to := w.Header().Get("Location"); strings.HasPrefix(to, "/") && !strings.HasPrefix(to, "//") {
		w.Header().Set("Location", w.origin.URL()+to)
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection.
func (w *redirecting) Unwrap() http.ResponseWriter { return w.ResponseWriter }

var _ io.ReaderFrom = (*redirecting)(nil)

// ReadFrom keeps the fast way of net/http to send a file.
func (w *redirecting) ReadFrom(source io.Reader) (int64, error) {
	return io.Copy(w.ResponseWriter, source)
}
