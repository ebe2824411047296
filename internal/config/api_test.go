package config

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPublicAddress(t *testing.T) {
	parse := func(variables ...string) (*Config, error) { return Parse("f.json", []byte(minimal), variables) }
	c, err := parse("Api__PublicUrl=https://gis.example.org/geo/", "Api__TrustedProxies__0=10.0.0.0/8", "Api__TrustedProxies__1=::1")
	if err != nil {
		t.Fatal(err)
	}
	if c.API.PublicURL != "https://gis.example.org/geo" || c.UI.PublicURL != c.API.PublicURL {
		t.Errorf("the layers are at %q, the console at %q", c.API.PublicURL, c.UI.PublicURL)
	}
	if diff := cmp.Diff([]string{"10.0.0.0/8", "::1/128"}, []string{c.API.TrustedProxies[0].String(), c.API.TrustedProxies[1].String()}); diff != "" {
		t.Errorf("proxies (-want +got):\n%s", diff)
	}
	c, err = parse("Api__PublicUrl=https://gis.example.org", "Ui__PublicUrl=https://console.example.org")
	if err != nil || c.UI.PublicURL != "https://console.example.org" {
		t.Errorf("the console's own address does not count: %v", err)
	}
	for _, variable := range []string{"Api__PublicUrl=gis.example.org", "Api__PublicUrl=https://gis.example.org/?a", "Api__TrustedProxies__0=nginx", "Api__TrustedProxies__0=10.0.0.0/40"} {
		if _, err := parse(variable); !errors.Is(err, errInvalid) {
			t.Errorf("%s: got %v", variable, err)
		}
	}
}

// A proxy makes a loopback address public, so the console is off there by default unless people must sign in.
func TestConsoleBehindAProxy(t *testing.T) {
	loopback := "Api__HttpAddress=127.0.0.1:5000"
	public := "Api__PublicUrl=https://gis.example.org"
	for _, test := range []struct {
		name      string
		variables []string
		want      bool
	}{
		{"no proxy", []string{loopback}, true},
		{"a proxy on this machine", []string{loopback, "Api__PublicUrl=https://localhost:8443/geo"}, true},
		{"a public proxy", []string{loopback, public}, false},
		{"a public proxy, and people sign in", []string{loopback, public, "Auth__AdminToken=01234567890123456789"}, true},
		{"a public proxy with its own sign-in", []string{loopback, public, "Ui__Enabled=true"}, true},
	} {
		c, err := Parse("f.json", []byte(minimal), test.variables)
		if err != nil {
			t.Fatalf("%s: %v", test.name, err)
		}
		if got := c.ConsoleEnabled(); got != test.want {
			t.Errorf("%s: the console is on: %v", test.name, got)
		}
	}
}

func TestDefaultEnvironment(t *testing.T) {
	if _, err := Parse("f.json", []byte(minimal), []string{"Api__DefaultEnvironment=staging"}); err != nil {
		t.Error(err)
	}
	if _, err := Parse("f.json", []byte(minimal), []string{"Api__DefaultEnvironment=stagin"}); !errors.Is(err, errInvalid) {
		t.Errorf("an environment that does not exist: %v", err)
	}
}
