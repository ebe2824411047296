package postgis

import (
	"context"
	"testing"
	"time"
)

func TestFailoverTimeoutCountsAddresses(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"Host=one":                      0,
		"Host=two;SSL Mode=Require":     5 * time.Second,
		"Host=two,one;SSL Mode=Require": 10 * time.Second,
		"Host=two,one":                  20 * time.Second, // both addresses with TLS, and then without
	} {
		config, err := parseConnection(text)
		if err != nil {
			t.Fatal(err)
		}
		config.ConnConfig.LookupFunc = func(_ context.Context, name string) ([]string, error) {
			return map[string][]string{"one": {"127.0.0.2"}, "two": {"::1", "127.0.0.1"}}[name], nil
		}
		if got := failoverTimeout(t.Context(), &config.ConnConfig.Config); got != want {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}
