// Package origin determines the public URL and the client IP address of a request, also behind reverse proxies.
package origin

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// Origin is the address at which a client reached a node. Links to the node begin with it.
type Origin struct {
	// Scheme is http or https.
	Scheme string
	// Host is the name or IP address, with the port if it is not the usual one.
	Host string
	// Path is the path that a proxy puts in front of all paths of the node, escaped, such as /geo. It is empty if there is
	// none, and has no slash at its end.
	Path string
	// Vouched means that the request came from a proxy that the settings name, so the host is a name of this node.
	Vouched bool
}

// URL returns the address without a slash at its end, such as https://gis.example.org/geo.
func (o Origin) URL() string { return o.Scheme + "://" + o.Host + o.Path }

type key struct{}

// known returns the address if it differs, or may differ, from the one in the request itself: it is configured, or a
// trusted proxy named it.
func known(r *http.Request) (Origin, bool) {
	o, ok := r.Context().Value(key{}).(Origin)
	return o, ok
}

// Of returns the address at which the client reached this node.
func Of(r *http.Request) Origin {
	if o, ok := known(r); ok {
		return o
	}
	return direct(r)
}

// direct returns the address that the request itself names.
func direct(r *http.Request) Origin {
	o := Origin{Scheme: "http", Host: r.Host}
	if r.TLS != nil {
		o.Scheme = "https"
	}
	if !isHost(o.Host) {
		o.Host = "localhost" // the request has no Host (HTTP/1.0), or one with characters that must not get into links
	}
	return o
}

func (o Origin) in(r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), key{}, o))
}

// isHost reports whether a text consists only of characters that can occur in host:port.
func isHost(text string) bool {
	return text != "" && len(text) <= 260 && consistsOf(text, "-._~:[]%")
}

// cleanPath returns the path that a proxy adds without a slash at its end. It returns false if the text is no such path,
// or has characters that must not get into links.
func cleanPath(text string) (string, bool) {
	text = strings.TrimRight(text, "/")
	if text == "" {
		return "", true
	}
	_, err := url.PathUnescape(text)
	if err != nil || len(text) > 1000 || text[0] != '/' || strings.Contains(text, "//") || !consistsOf(text, "/-._~%+,:@!$&()=") {
		return "", false
	}
	for part := range strings.SplitSeq(text, "/") {
		if part == "." || part == ".." {
			return "", false
		}
	}
	return text, true
}

// consistsOf reports whether a text has only letters and digits of ASCII and the given characters.
func consistsOf(text, others string) bool {
	for i := range len(text) {
		c := text[i]
		letter := ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9')
		if !letter && strings.IndexByte(others, c) < 0 {
			return false
		}
	}
	return true
}

// Parse reads a configured address, such as https://gis.example.org/geo. It returns false if the text is none.
func Parse(text string) (Origin, bool) {
	u, err := url.Parse(text)
	if err != nil {
		return Origin{}, false
	}
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasHost := isHost(u.Host) && u.Hostname() != ""
	hasExtras := u.User != nil || u.RawQuery != "" || u.Fragment != "" || u.ForceQuery
	if !isHTTP || !hasHost || hasExtras {
		return Origin{}, false
	}
	path, ok := cleanPath(u.EscapedPath())
	return Origin{Scheme: u.Scheme, Host: u.Host, Path: path}, ok
}
