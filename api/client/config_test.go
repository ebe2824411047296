package client

import (
	"context"
	"crypto/tls"
	"errors"
	"regexp"
	"testing"
	"time"
)

func TestValidate(t *testing.T) {
	tests := []struct {
		name   string
		config Config
		fine   bool
	}{
		{"nothing", Config{}, false},
		{"plain", Config{Addresses: []string{"10.0.0.1:7700"}}, true},
		{"no port", Config{Addresses: []string{"10.0.0.1"}}, false},
		{"a token in the clear", Config{Addresses: []string{"10.0.0.1:7700"}, Token: "t"}, false},
		{"a token on this machine", Config{Addresses: []string{"127.0.0.1:7700", "localhost:1"}, Token: "t"}, true},
		{"a token over TLS", Config{Addresses: []string{"10.0.0.1:7700"}, Token: "t", TLS: &tls.Config{}}, true},
		{"negative", Config{Addresses: []string{"a:1"}, Timeout: -1}, false},
	}
	for _, test := range tests {
		err := test.config.Validate()
		if (err == nil) != test.fine || (err != nil && !errors.Is(err, ErrConfig)) {
			t.Errorf("%s: %v", test.name, err)
		}
	}
}

func TestNewRequestID(t *testing.T) {
	shape := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	now := time.UnixMilli(0x0123456789ab)
	first := NewRequestID(now)
	second := NewRequestID(now)
	if !shape.MatchString(first) || first[:13] != "01234567-89ab" {
		t.Errorf("%s", first)
	}
	if first == second {
		t.Error("two ids are the same")
	}
}

func TestEachSettingIsChecked(t *testing.T) {
	two := []string{"127.0.0.1:7700", "10.0.0.1:7700"}
	for name, config := range map[string]Config{
		"a second address without a port":      {Addresses: []string{"10.0.0.1:7700", "10.0.0.2"}},
		"a token that a second node would get": {Addresses: two, Token: "t"},
		"a connection timeout":                 {Addresses: two, ConnectTimeout: -time.Second},
		"a timeout of attempts":                {Addresses: two, AttemptTimeout: -time.Second},
	} {
		if err := config.Validate(); !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTokensFollowOnlySafeHints(t *testing.T) {
	source := func(context.Context) (string, error) { return "t", nil }
	for name, test := range map[string]struct {
		config Config
		want   bool
	}{
		"no token":                 {Config{}, true},
		"a token with TLS":         {Config{Token: "t", TLS: &tls.Config{}}, true},
		"a token in the clear":     {Config{Token: "t"}, false},
		"a source":                 {Config{TokenSource: source, TLS: &tls.Config{}}, false},
		"a source, and its leader": {Config{TokenSource: source, Addresses: []string{"leader:7700"}}, true},
	} {
		if got := test.config.mayFollow("leader:7700"); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
