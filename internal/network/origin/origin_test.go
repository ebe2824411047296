package origin

import (
	"bytes"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// seen is what the node's handlers learn about a request.
type seen struct{ address, path, client string }

// ask sends a request from an address through a Config.
func ask(t *testing.T, c Config, from, path string, headers ...string) seen {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://node.internal:5000"+path, nil)
	r.RemoteAddr = from
	for i := 0; i < len(headers); i += 2 {
		r.Header.Add(headers[i], headers[i+1])
	}
	var got seen
	c.Handler(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got = seen{Of(r).URL(), r.URL.EscapedPath(), r.RemoteAddr}
	})).ServeHTTP(httptest.NewRecorder(), r)
	return got
}

const (
	local  = "127.0.0.1:40000"
	remote = "192.0.2.7:40000"
	plain  = "http://node.internal:5000"
)

func mustParse(t *testing.T, address string) Origin {
	t.Helper()
	o, ok := Parse(address)
	if !ok {
		t.Fatalf("%q is no address", address)
	}
	return o
}

func TestProxiesSayHowClientsReachTheNode(t *testing.T) {
	inner := Config{Proxies: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32"), netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("2001:db8::/32")}}
	tests := []struct {
		name    string
		config  Config
		from    string
		headers []string
		address string
		client  string
	}{
		{"no proxy", Config{}, local, nil, plain, local},
		{"the usual headers of nginx", Config{}, local, []string{"X-Forwarded-Proto", "https", "X-Forwarded-Host", "gis.example.org:8443", "X-Forwarded-For", "203.0.113.9"}, "https://gis.example.org:8443", "203.0.113.9:0"},
		{"over IPv6", Config{}, "[::1]:40000", []string{"X-Forwarded-Proto", "https"}, "https://node.internal:5000", "[::1]:40000"},
		{"a path", Config{}, local, []string{"X-Forwarded-Prefix", "/geo/"}, plain + "/geo", local},
		{"not a proxy that is trusted", Config{}, remote, []string{"X-Forwarded-Proto", "https", "X-Forwarded-For", "203.0.113.9", "Forwarded", "host=evil.example"}, plain, remote},
		{"loopback is trusted only if the settings name no other proxy", Config{Proxies: inner.Proxies[1:2]}, local, []string{"X-Forwarded-Proto", "https"}, plain, local},
		{"what the client wrote does not count", Config{}, local, []string{"X-Forwarded-Host", "evil.example, gis.example.org", "X-Forwarded-For", "198.51.100.1, 203.0.113.9"}, "http://gis.example.org", "203.0.113.9:0"},
		{"two trusted proxies", inner, local, []string{"X-Forwarded-Proto", "ftp, https, http", "X-Forwarded-Host", "evil.example, gis.example.org, inner", "X-Forwarded-For", "1.2.3.4, 203.0.113.9, 10.1.2.3"}, "https://gis.example.org", "203.0.113.9:0"},
		{"two trusted proxies, of which the last replaces a header", inner, local, []string{"X-Forwarded-Proto", "https", "X-Forwarded-For", "203.0.113.9, 10.1.2.3"}, "https://node.internal:5000", "203.0.113.9:0"},
		{"Forwarded", Config{}, local, []string{"Forwarded", `for=203.0.113.9;proto=https;host=gis.example.org`}, "https://gis.example.org", "203.0.113.9:0"},
		{"Forwarded with quotes, IPv6, ports and capital letters", Config{}, local, []string{"Forwarded", `For="[2001:db8:cafe::17]:4711" ; HOST="gis.example.org:8443";Proto=HTTPS`}, "https://gis.example.org:8443", "[2001:db8:cafe::17]:0"},
		{"Forwarded with commas and semicolons in quotes", Config{}, local, []string{"Forwarded", `for="_a,b;c\"d";host=gis.example.org`}, "http://gis.example.org", local},
		{"Forwarded of several proxies", inner, local, []string{"Forwarded", `for=1.2.3.4;host=evil.example, for=203.0.113.9;host=gis.example.org;proto=https`, "Forwarded", `for="[2001:db8::5]";host=inner;proto=http`}, "https://gis.example.org", "203.0.113.9:0"},
		{"Forwarded whose last element says only from where", inner, local, []string{"Forwarded", `for=203.0.113.9;host=gis.example.org;proto=https, for=10.0.0.1`}, "https://gis.example.org", "203.0.113.9:0"},
		{"Forwarded with an unknown client", inner, local, []string{"Forwarded", `for=1.2.3.4;host=evil.example, for=unknown;host=gis.example.org`}, "http://gis.example.org", local},
		{"Forwarded that breaks the rules", Config{}, local, []string{"Forwarded", `for=203.0.113.9;host="gis.example.org`}, plain, local},
		{"a client's Forwarded that nginx lets through", Config{}, local, []string{"X-Forwarded-Proto", "https", "Forwarded", "host=evil.example"}, "https://node.internal:5000", local},
		{"values that must not get into links", Config{}, local, []string{"X-Forwarded-Proto", "javascript", "X-Forwarded-Host", `evil"><script>`, "X-Forwarded-Prefix", `//evil.example`}, plain, local},
		{"a path with dots", Config{}, local, []string{"X-Forwarded-Prefix", `/geo/../x`}, plain, local},
		{"a public address", Config{Public: mustParse(t, "https://gis.example.org/geo/")}, remote, []string{"X-Forwarded-Host", "evil.example"}, "https://gis.example.org/geo", remote},
		{"a public address and the client", Config{Public: mustParse(t, "https://gis.example.org")}, local, []string{"X-Forwarded-Host", "other.example.org", "X-Forwarded-For", "203.0.113.9"}, "https://gis.example.org", "203.0.113.9:0"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			want := (seen{test.address, "/ogc", test.client})
			if got := ask(t, test.config, test.from, "/ogc", test.headers...); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}

// Some proxies remove their prefix from the path, others leave it.
func TestPathsWithAndWithoutThePrefix(t *testing.T) {
	for _, test := range []struct{ prefix, path, want string }{
		{"/geo", "/geo/ogc/collections", "/ogc/collections"},
		{"/geo", "/ogc/collections", "/ogc/collections"},
		{"/geo", "//ogc", "/ogc"},
		{"/geo", "/geo", "/"},
		{"/geo", "/geology", "/geology"},
		{"/geo", "/geo/ogc/collections/a%2Fb/items", "/ogc/collections/a%2Fb/items"},
		{"/a/b%20c", "/a/b%20c/ui/", "/ui/"},
		{"/ogc", "/ogc/ogc/collections", "/ogc/collections"},
		{"/ogc", "/ogc/collections", "/ogc/collections"},
		{"/ui", "/ui/ui/", "/ui/"},
		{"/ui", "/ui/deployments", "/ui/deployments"},
	} {
		c := Config{Public: mustParse(t, "https://gis.example.org"+test.prefix)}
		if got := ask(t, c, remote, test.path).path; got != test.want {
			t.Errorf("%s behind %s is %s, want %s", test.path, test.prefix, got, test.want)
		}
	}
}

func TestRedirectsLeadToThePublicAddress(t *testing.T) {
	for to, want := range map[string]string{
		"/ui/": "https://gis.example.org/geo/ui/", "https://issuer.example/authorize": "https://issuer.example/authorize", "//other.example/": "//other.example/",
	} {
		c := Config{Public: mustParse(t, "https://gis.example.org/geo")}
		recorder := httptest.NewRecorder()
		c.Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", to)
			w.WriteHeader(http.StatusFound)
		})).ServeHTTP(recorder, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		if got := recorder.Header().Get("Location"); got != want {
			t.Errorf("a redirect to %s leads to %s, want %s", to, got, want)
		}
	}
}

// Streams and files pass the handler as they would without it.
func TestResponsesPassUnchanged(t *testing.T) {
	c := Config{Public: mustParse(t, "https://gis.example.org")}
	server := httptest.NewServer(c.Handler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if _, err := io.Copy(w, strings.NewReader("first ")); err != nil {
			t.Error(err)
		}
		if err := http.NewResponseController(w).Flush(); err != nil {
			t.Error(err)
		}
		_, _ = io.WriteString(w, "second")
	})))
	defer server.Close()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := server.Client().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if body, err := io.ReadAll(response.Body); err != nil || !bytes.Equal(body, []byte("first second")) {
		t.Errorf("got %q, %v", body, err)
	}
}

func TestRequestWithoutProxy(t *testing.T) {
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	r.TLS = &tls.ConnectionState{}
	r.Host = "node:5000"
	if got := Of(r).URL(); got != "https://node:5000" {
		t.Errorf("over TLS: %s", got)
	}
	r.TLS = nil
	r.Host = `a"b`
	if got := Of(r).URL(); got != "http://localhost" {
		t.Errorf("with a broken name: %s", got)
	}
}

func TestParseRefuses(t *testing.T) {
	for _, address := range []string{"", "gis.example.org", "ftp://gis.example.org", "https://", "https://:8443", "https://u:p@gis.example.org", "https://gis.example.org/?a=b", "https://gis.example.org/#a", "https://gis.example.org/a/../b"} {
		if o, ok := Parse(address); ok {
			t.Errorf("%q is taken for %+v", address, o)
		}
	}
}

func FuzzForwarded(f *testing.F) {
	f.Add(`for="[2001:db8::1]:47";host=a, proto=https`)
	f.Add(`for="a\`)
	f.Add(`,;=,`)
	f.Fuzz(func(t *testing.T, text string) {
		elements, ok := parseForwarded(text)
		if !ok && elements != nil {
			t.Errorf("%q is refused, and read as %v", text, elements)
		}
	})
}
