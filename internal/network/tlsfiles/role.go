package tlsfiles

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/url"
	"slices"
)

// ServerRole returns the DNS name that makes a certificate a server of the cluster.
func ServerRole(cluster string) string { return "server." + cluster + ".honua" }

// RoleScheme is the scheme of URIs that give a client a role.
const RoleScheme = "honua"

// RoleURI returns the URI that gives the owner of a client's certificate a role
// in one environment of a cluster. The environment "*" means every environment.
func RoleURI(cluster, role, environment string) *url.URL {
	return &url.URL{Scheme: RoleScheme, Host: cluster, Path: "/" + role + "/" + environment}
}

// CheckRole returns errRole unless the certificate has exactly this DNS name. A wildcard does not count.
func CheckRole(cert *x509.Certificate, role string) error {
	if cert == nil || !slices.Contains(cert.DNSNames, role) {
		return fmt.Errorf("%w %s", errRole, role)
	}
	return nil
}

// CheckPeer does the same as CheckRole for the peer of a connection, whose chain has been verified.
func CheckPeer(state tls.ConnectionState, role string) error {
	if len(state.VerifiedChains) == 0 || len(state.VerifiedChains[0]) == 0 {
		return fmt.Errorf("%w %s: the peer showed no certificate", errRole, role)
	}
	shown := state.VerifiedChains[0][0]
	if err := CheckRole(shown, role); err != nil {
		names := shown.DNSNames
		if len(names) == 0 { // clients' certificates have no DNS names
			names = []string{shown.Subject.CommonName}
		}
		return fmt.Errorf("%w: it is made out to %.200q", err, names)
	}
	return nil
}
