package httpclient

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

func TestConnectionIsNotReusedAfterAnAbandonedRequest(t *testing.T) {
	abandoned, abandon := context.WithCancel(t.Context())
	defer abandon()
	sources := make(chan string, 3)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		sources <- r.RemoteAddr
		if r.URL.Path == "/hangs" {
			abandon()
			<-r.Context().Done()
		}
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	transport := NewTransport(roots, time.Minute)
	get := func(ctx context.Context, path string) string {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+path, nil)
		if response, err := transport.RoundTrip(request); err == nil {
			_ = response.Body.Close()
		} else if ctx.Err() == nil {
			t.Fatal(err)
		}
		return <-sources
	}
	before := get(t.Context(), "/")
	hung := get(abandoned, "/hangs")
	after := get(t.Context(), "/")
	if hung != before || after == hung {
		t.Errorf("the requests came from %s, %s and %s; want only the first two to share a connection", before, hung, after)
	}
}
