package tlsfiles

import (
	"crypto/tls"
	"fmt"
)

// HTTPSConfig returns a configuration for browsers and proxies that always uses the present certificate. It also accepts
// TLS 1.2, with forward secrecy and authenticated encryption, because many proxies offer no more to their backends.
func (s *Source) HTTPSConfig() (*tls.Config, error) {
	if s.material().cert == nil {
		return nil, fmt.Errorf("%w: a server needs a certificate", errFile)
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS12,
		CipherSuites: []uint16{
			tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
			tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
			tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		},
		NextProtos:             []string{"h2", "http/1.1"},
		SessionTicketsDisabled: true, // in TLS 1.2, tickets weaken forward secrecy
		GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.material().cert, nil },
	}, nil
}
