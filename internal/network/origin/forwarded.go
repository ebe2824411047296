package origin

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// passed is what proxies say about a request that they passed on.
type passed struct {
	scheme, host, path string
	// client is the address from which the outermost trusted proxy got the request. It is not valid if no proxy says it.
	client netip.Addr
}

// passedOn reads the headers of the proxies before this node. Each proxy adds an element with the address from which it
// got the request. So the last elements come from the trusted proxies, and those before them from anybody.
//
// X-Forwarded-* comes first: many proxies set only these headers, and let a header Forwarded of the client through.
func passedOn(header http.Header, trusts func(netip.Addr) bool) passed {
	if len(header["X-Forwarded-For"])+len(header["X-Forwarded-Proto"])+len(header["X-Forwarded-Host"]) == 0 {
		if elements, ok := parseForwarded(strings.Join(header["Forwarded"], ",")); ok && len(elements) > 0 {
			p := fromElements(elements, trusts)
			p.path = last(header, "X-Forwarded-Prefix", 1)
			return p.checked()
		}
	}
	from := elementsOf(header, "X-Forwarded-For")
	proxies := 1
	var p passed
	for i, text := range slices.Backward(from) {
		p.client = addressOf(text)
		if i == 0 || !trusts(p.client) {
			break
		}
		proxies++
	}
	p.scheme = last(header, "X-Forwarded-Proto", proxies)
	p.host = last(header, "X-Forwarded-Host", proxies)
	p.path = last(header, "X-Forwarded-Prefix", proxies)
	return p.checked()
}

// checked leaves out values that must not get into links.
func (p passed) checked() passed {
	p.scheme = strings.ToLower(p.scheme)
	if p.scheme != "http" && p.scheme != "https" {
		p.scheme = ""
	}
	if !isHost(p.host) {
		p.host = ""
	}
	p.path, _ = cleanPath(p.path)
	return p
}

// last returns the element of a header that the outermost of several trusted proxies wrote. A proxy that replaces the
// header instead of adding to it leaves one element.
func last(header http.Header, name string, proxies int) string {
	elements := elementsOf(header, name)
	if len(elements) == 0 {
		return ""
	}
	return elements[max(0, len(elements)-proxies)]
}

func elementsOf(header http.Header, name string) []string {
	values := header[name]
	if len(values) == 0 {
		return nil
	}
	elements := strings.Split(strings.Join(values, ","), ",")
	for i := range elements {
		elements[i] = strings.TrimSpace(elements[i])
	}
	return elements
}

// fromElements returns what the outermost trusted proxy says in the header Forwarded. Where it says nothing, the next one
// counts.
func fromElements(elements []map[string]string, trusts func(netip.Addr) bool) passed {
	var p passed
	for i, element := range slices.Backward(elements) {
		if host := element["host"]; host != "" {
			p.host = host
		}
		if scheme := element["proto"]; scheme != "" {
			p.scheme = scheme
		}
		p.client = addressOf(element["for"])
		if i == 0 || !trusts(p.client) {
			break
		}
	}
	return p
}

// addressOf reads an IP address, perhaps with a port, and an IPv6 address with or without brackets. The result is not
// valid for other texts, such as "unknown" or "_hidden" (RFC 7239, section 6).
func addressOf(text string) netip.Addr {
	if host, _, err := net.SplitHostPort(text); err == nil {
		text = host
	}
	address, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"))
	if err != nil {
		return netip.Addr{}
	}
	return address.Unmap().WithZone("")
}

// parseForwarded reads the header Forwarded (RFC 7239, section 4) as a list of elements with their parameters, whose
// names are in lower case. It returns false if the text breaks the rules: then nobody can say which proxy wrote what.
func parseForwarded(text string) ([]map[string]string, bool) {
	var elements []map[string]string
	element := map[string]string{}
	for {
		text = strings.TrimLeft(text, " \t")
		name := token(text)
		text = text[len(name):]
		if name != "" {
			if text == "" || text[0] != '=' {
				return nil, false
			}
			value, rest, ok := valueOf(text[1:])
			name = strings.ToLower(name)
			if _, twice := element[name]; !ok || twice {
				return nil, false
			}
			element[name] = value
			text = strings.TrimLeft(rest, " \t")
		}
		if (text == "" || text[0] == ',') && len(element) > 0 { // a list may have empty elements (RFC 9110, section 5.6.1)
			elements = append(elements, element)
			element = map[string]string{}
		}
		if text == "" {
			return elements, true
		}
		if text[0] != ',' && text[0] != ';' {
			return nil, false
		}
		text = text[1:]
	}
}

// token returns the token at the beginning of a text (RFC 9110, section 5.6.2), which may be empty.
func token(text string) string {
	for i := range len(text) {
		if !consistsOf(text[i:i+1], "!#$%&'*+-.^_`|~") {
			return text[:i]
		}
	}
	return text
}

// valueOf reads a token or a text in quotes, and returns the rest.
func valueOf(text string) (value, rest string, ok bool) {
	if !strings.HasPrefix(text, `"`) {
		value = token(text)
		return value, text[len(value):], value != ""
	}
	var out strings.Builder
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '"':
			return out.String(), text[i+1:], true
		case '\\':
			i++
			if i == len(text) {
				return "", "", false
			}
		}
		out.WriteByte(text[i])
	}
	return "", "", false
}
