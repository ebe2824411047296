package connection

import (
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// If TLS is configured for the gRPC port, and the HTTP port has none, the error says so and names the right address.
func TestHealthOfANodeWithoutTLS(t *testing.T) {
	status := http.StatusOK
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(status)
		_, _ = w.Write([]byte(`{"status": "` + strings.TrimPrefix(r.URL.Path, "/health/") + `"}`))
	}))
	defer node.Close()
	address := strings.TrimPrefix(node.URL, "http://")
	_, err := GetHealth(t.Context(), &tls.Config{MinVersion: tls.VersionTLS13}, address, "ready")
	if err == nil || !strings.Contains(err.Error(), "no TLS at "+address+": write --http-address http://"+address) {
		t.Errorf("the error says %v", err)
	}
	body, err := GetHealth(t.Context(), &tls.Config{MinVersion: tls.VersionTLS13}, "http://"+address, "ready")
	if err != nil || body["status"] != "ready" {
		t.Errorf("%v, %v", body, err)
	}
	status = http.StatusServiceUnavailable
	if _, err := GetHealth(t.Context(), nil, address, "live"); !errors.Is(err, ErrUnhealthy) {
		t.Errorf("of a node that is not well: %v", err)
	}
}

// The error says what is wrong with the address, and what to write instead.
func TestHealthSaysHowToReachANode(t *testing.T) {
	node := httptest.NewTLSServer(http.NotFoundHandler())
	node.Config.ErrorLog = log.New(io.Discard, "", 0)
	defer node.Close()
	address := strings.TrimPrefix(node.URL, "https://")
	for given, want := range map[string]string{
		address:       "has TLS: write --http-address https://" + address,
		"5001":        `--http-address "5001": write host:port`,
		"127.0.0.1:1": "is it running there?",
	} {
		if _, err := GetHealth(t.Context(), nil, given, "ready"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error says %v, not %q", given, err, want)
		}
	}
}
