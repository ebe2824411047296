// Package httpclient configures the connections to Git servers, notification targets and identity providers.
package httpclient

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"time"
)

const (
	// connectTimeout limits the TCP connection and the TLS handshake, each. It allows for one dead name server.
	connectTimeout = 10 * time.Second
	maxHeaderBytes = 64 << 10
)

// NewTransport returns a transport that keeps unused connections for the time idle. It trusts the given CAs, or those of
// the system for nil, and uses the proxy that HTTPS_PROXY, HTTP_PROXY and NO_PROXY name.
//
// It speaks only HTTP/1.1, where a timeout closes the connection. In HTTP/2 a timeout ends only the stream, so all later
// requests would use a connection that a firewall has silently dropped (https://github.com/golang/go/issues/36026).
func NewTransport(rootCAs *x509.CertPool, idle time.Duration) *http.Transport {
	var protocols http.Protocols
	protocols.SetHTTP1(true)
	return &http.Transport{
		Protocols:              &protocols,
		Proxy:                  http.ProxyFromEnvironment,
		DialContext:            (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: rootCAs},
		TLSHandshakeTimeout:    connectTimeout,
		IdleConnTimeout:        idle,
		MaxIdleConnsPerHost:    1, // a firewall that drops one idle connection has probably dropped all
		MaxResponseHeaderBytes: maxHeaderBytes,
	}
}
