package tlsfiles

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"net"
	"slices"
)

// maxHints bounds the CAs that a client names. A longer list is a bundle of public CAs.
const maxHints = 8

// TrustHints returns ALPN protocol names that tell a node which CAs a client trusts. They stand in for the TLS extension
// certificate_authorities, which crypto/tls does not send. No server selects them.
func TrustHints(caPEM []byte) []string {
	var hints []string
	for block, rest := pem.Decode(caPEM); block != nil; block, rest = pem.Decode(rest) {
		ca, err := x509.ParseCertificate(block.Bytes)
		if err == nil && len(ca.SubjectKeyId) > 0 {
			hints = append(hints, trustHint(ca.SubjectKeyId))
		}
		if len(hints) > maxHints {
			return nil
		}
	}
	return hints
}

func trustHint(keyID []byte) string {
	return "honua-ca/" + hex.EncodeToString(keyID[:min(len(keyID), 20)])
}

// WithAlternative returns a configuration like web, a result of ServerConfig, that presents the certificate of s instead
// to the clients that expect it.
func (s *Source) WithAlternative(web *tls.Config) *tls.Config {
	config := web.Clone()
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		fresh, err := web.GetConfigForClient(hello)
		if err != nil {
			return nil, err
		}
		own := s.material().cert
		if expects(hello, own, &fresh.Certificates[0]) {
			fresh.Certificates = []tls.Certificate{*own}
		}
		return fresh, nil
	}
	return config
}

// expects reports whether a client expects the node's certificate rather than the web certificate. The host that it
// dialed decides. If both are valid for that host, it gets the web certificate unless it names only the node's CA.
func expects(hello *tls.ClientHelloInfo, node, web *tls.Certificate) bool {
	host := hello.ServerName
	if host == "" { // clients send no SNI for an IP address
		host, _, _ = net.SplitHostPort(hello.Conn.LocalAddr().String())
	}
	nodeFits := node.Leaf.VerifyHostname(host) == nil
	webFits := web.Leaf.VerifyHostname(host) == nil
	mayBeNAT := hello.ServerName == "" && len(web.Leaf.IPAddresses) > 0
	switch {
	case nodeFits != webFits:
		return nodeFits
	case webFits || mayBeNAT:
		return namesIssuer(hello, node) && !namesIssuer(hello, web)
	}
	return true
}

func namesIssuer(hello *tls.ClientHelloInfo, chain *tls.Certificate) bool {
	return slices.ContainsFunc(chain.Certificate, func(der []byte) bool {
		cert, err := x509.ParseCertificate(der)
		return err == nil && slices.Contains(hello.SupportedProtos, trustHint(cert.AuthorityKeyId))
	})
}
