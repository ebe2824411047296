package tlsfiles

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
)

// ClientCerts says whether a server asks clients for certificates.
type ClientCerts int

const (
	// NoClientCerts means that the server does not ask for certificates.
	NoClientCerts ClientCerts = iota
	// OptionalClientCerts means that the server verifies a certificate if the client has one.
	OptionalClientCerts
	// RequireClientCerts means that the server refuses clients without a certificate.
	RequireClientCerts
)

// ServerConfig returns a configuration for TLS 1.3 that always uses the present
// files. Clients' certificates are verified against CAFile. If a role is given,
// they must have it; see CheckRole. protocols are those of ALPN ("h2" for gRPC).
// All of them must be given here, because handshakes ignore what a library adds
// to the result later.
func (s *Source) ServerConfig(clients ClientCerts, role string, protocols ...string) (*tls.Config, error) {
	m := s.material()
	switch {
	case m.cert == nil:
		return nil, fmt.Errorf("%w: a server needs a certificate", errFile)
	case clients != NoClientCerts && m.pool == nil:
		return nil, fmt.Errorf("%w: clients' certificates need a CA file", errFile)
	case role != "" && clients == NoClientCerts:
		return nil, fmt.Errorf("%w: a role needs clients' certificates", errRole)
	}
	base := &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: protocols,
		// A resumed session would still be accepted after its peer's authority was removed.
		SessionTicketsDisabled: true,
		Time:                   s.config.Now,
		ClientAuth:             clientAuth(clients),
	}
	if role != "" {
		base.VerifyConnection = func(state tls.ConnectionState) error {
			if clients == OptionalClientCerts && len(state.PeerCertificates) == 0 {
				return nil
			}
			return CheckPeer(state, role)
		}
	}
	// Each handshake gets the present Certificates and ClientCAs. These values are for libraries that check whether there
	// is a certificate.
	base.Certificates = []tls.Certificate{*m.cert}
	base.ClientCAs = m.pool
	config := base.Clone()
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := s.material()
		fresh := base.Clone()
		fresh.Certificates = []tls.Certificate{*now.cert}
		fresh.ClientCAs = now.pool
		return fresh, nil
	}
	return config, nil
}

func clientAuth(clients ClientCerts) tls.ClientAuthType {
	switch clients {
	case RequireClientCerts:
		return tls.RequireAndVerifyClientCert
	case OptionalClientCerts:
		return tls.VerifyClientCertIfGiven
	default:
		return tls.NoClientCert
	}
}

// PeerConfig returns a configuration for connections to servers with a role, at
// any address. It always uses the present files: it shows the own certificate if
// there is one, verifies the server's against CAFile, and requires the role in
// it.
func (s *Source) PeerConfig(role string, protocols ...string) (*tls.Config, error) {
	if s.material().pool == nil {
		return nil, fmt.Errorf("%w: servers' certificates need a CA file", errFile)
	}
	if role == "" {
		return nil, fmt.Errorf("%w: none is named", errRole)
	}
	config := s.clientConfig(protocols)
	config.ServerName = role
	// The built-in check would always use the authorities of today.
	// VerifyConnection makes the same checks with those at the time of the
	// handshake.
	config.InsecureSkipVerify = true //nolint:gosec // VerifyConnection replaces that check
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := s.verify(state.PeerCertificates, x509.ExtKeyUsageServerAuth); err != nil {
			return fmt.Errorf("server's certificate: %w", err)
		}
		return CheckRole(state.PeerCertificates[0], role)
	}
	return config, nil
}

// ClientConfig returns a configuration for connections to servers by their own
// names. It keeps the present authorities, or those of the system if no CAFile
// is named, and is therefore for programs that run briefly.
func (s *Source) ClientConfig(protocols ...string) *tls.Config {
	config := s.clientConfig(protocols)
	config.RootCAs = s.material().pool
	return config
}

func (s *Source) clientConfig(protocols []string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: protocols,
		Time:       s.config.Now,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			if cert := s.material().cert; cert != nil {
				return cert, nil
			}
			return &tls.Certificate{}, nil // an empty one means that there is none
		},
	}
}
