package origin

import (
	"net"
	"net/http"
	"net/netip"
	"strings"
)

// HostName returns a Host header without its port, in lower case.
func HostName(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
}

// IsLoopback reports whether a Host header is a loopback address or localhost.
func IsLoopback(host string) bool {
	name := HostName(host)
	if name == "localhost" || strings.HasSuffix(name, ".localhost") {
		return true
	}
	address, _ := netip.ParseAddr(name) // the zero value is no loopback address
	return address.IsLoopback()
}

// LoopbackOnly passes on the requests whose Host is a loopback address or localhost, and refuses the others with 421.
func LoopbackOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !IsLoopback(r.Host) {
			http.Error(w, "This server responds only to localhost and to loopback addresses.", http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}
