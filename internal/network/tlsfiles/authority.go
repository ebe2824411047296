package tlsfiles

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"slices"
	"time"
)

// Pair is a certificate and its private key, both PEM. Keys are ECDSA P-256.
type Pair struct {
	Cert, Key []byte
}

// Authority signs certificates.
type Authority struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
	now  time.Time
}

// skew is how far a new certificate is dated back, because the clocks of other
// machines may be slow.
const skew = 5 * time.Minute

// AuthorityName returns the common name for the CA of a cluster.
func AuthorityName(cluster string) string {
	if cluster == "honua" {
		return "Honua CA"
	}
	return "Honua CA (" + cluster + ")"
}

// NewAuthority makes a self-signed authority that is valid from now for the given time.
func NewAuthority(name string, now time.Time, valid time.Duration) (Pair, error) {
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true,
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	return issue(template, nil, now, valid)
}

// OpenAuthority reads an authority that NewAuthority made. now is the time from
// which the certificates that it issues are valid.
func OpenAuthority(p Pair, now time.Time) (*Authority, error) {
	pair, err := tls.X509KeyPair(p.Cert, p.Key)
	if err != nil {
		return nil, fmt.Errorf("%w: the CA: %w", errIssue, err)
	}
	key, isECDSA := pair.PrivateKey.(*ecdsa.PrivateKey)
	switch {
	case !isECDSA:
		return nil, fmt.Errorf("%w: the CA's key is not ECDSA", errIssue)
	case !pair.Leaf.IsCA:
		return nil, fmt.Errorf("%w: %q is not a CA", errIssue, pair.Leaf.Subject.CommonName)
	case now.After(pair.Leaf.NotAfter):
		return nil, fmt.Errorf("%w: the CA: %w: it expired at %s", errIssue, errExpired, pair.Leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	return &Authority{cert: pair.Leaf, key: key, now: now}, nil
}

// IssueServer makes a node's certificate. It has the cluster's server role, and
// is valid for the hosts (names or addresses) and for localhost. Nodes also use
// it as clients, because they call each other.
func (a *Authority) IssueServer(cluster string, hosts []string, valid time.Duration) (Pair, error) {
	role := ServerRole(cluster)
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: role},
		DNSNames:    []string{role, "localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	return issue(template, a, a.now, valid)
}

// IssueClient makes a certificate for a person or a program. identity is its
// common name, and RoleURI returns roles. It cannot be used by a server.
func (a *Authority) IssueClient(identity string, valid time.Duration, roles ...*url.URL) (Pair, error) {
	if identity == "" {
		return Pair{}, fmt.Errorf("%w: a client needs an identity", errIssue)
	}
	return issue(&x509.Certificate{
		Subject:     pkix.Name{CommonName: identity},
		URIs:        roles,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}, a, a.now, valid)
}

// issue signs template. Without an authority, the certificate signs itself.
func issue(template *x509.Certificate, by *Authority, now time.Time, valid time.Duration) (Pair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("%w: %w", errIssue, err)
	}
	if by == nil {
		by = &Authority{cert: template, key: key, now: now}
	}
	cert, err := by.sign(template, &key.PublicKey, valid)
	if err != nil {
		return Pair{}, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return Pair{}, fmt.Errorf("%w: %w", errIssue, err)
	}
	return Pair{
		Cert: cert,
		Key:  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
	}, nil
}

// sign sets the validity of template, and returns the certificate as PEM.
func (a *Authority) sign(template *x509.Certificate, key crypto.PublicKey, valid time.Duration) ([]byte, error) {
	if valid <= 0 {
		return nil, fmt.Errorf("%w: valid for %v", errIssue, valid)
	}
	template.NotBefore = a.now.Add(-skew)
	template.NotAfter = a.now.Add(valid)
	if template.NotAfter.After(a.cert.NotAfter) {
		template.NotAfter = a.cert.NotAfter // a certificate is not valid after its CA has expired
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key, a.key)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errIssue, err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), nil
}

// Renew reissues a certificate of this CA for the same key, names and roles, and returns it as PEM. The old one may
// have expired.
func (a *Authority) Renew(old *x509.Certificate, valid time.Duration) ([]byte, error) {
	if !a.Issued(old) {
		return nil, fmt.Errorf("%w: another CA issued it", errIssue)
	}
	return a.sign(sameNames(old), old.PublicKey, valid)
}

// Rekey issues a new key, and a certificate with the names and roles of one that another CA may have issued.
func (a *Authority) Rekey(old *x509.Certificate, valid time.Duration) (Pair, error) {
	return issue(sameNames(old), a, a.now, valid)
}

// Issued reports whether this CA has signed a certificate.
func (a *Authority) Issued(certificate *x509.Certificate) bool { return IssuedBy(certificate, a.cert) }

// IssuedBy reports whether one of the CAs has signed a certificate.
func IssuedBy(certificate *x509.Certificate, cas ...*x509.Certificate) bool {
	return slices.ContainsFunc(cas, func(ca *x509.Certificate) bool { return certificate.CheckSignatureFrom(ca) == nil })
}

// Certificates returns the valid certificates in a PEM file.
func Certificates(encoded []byte) (found []*x509.Certificate) {
	for block, rest := pem.Decode(encoded); block != nil; block, rest = pem.Decode(rest) {
		if certificate, err := x509.ParseCertificate(block.Bytes); err == nil {
			found = append(found, certificate)
		}
	}
	return found
}

// sameNames returns a template with the names, roles and usages of a certificate.
func sameNames(old *x509.Certificate) *x509.Certificate {
	return &x509.Certificate{
		RawSubject:  old.RawSubject,
		DNSNames:    old.DNSNames,
		IPAddresses: old.IPAddresses,
		URIs:        old.URIs,
		KeyUsage:    old.KeyUsage,
		ExtKeyUsage: old.ExtKeyUsage,
	}
}

// Write creates both files, the key with mode 0600. It fails if one of them exists, so that a key is never overwritten.
func (p Pair) Write(certFile, keyFile string) error {
	if err := create(keyFile, p.Key, 0o600); err != nil {
		return err
	}
	if err := create(certFile, p.Cert, 0o644); err != nil {
		return errors.Join(err, os.Remove(keyFile))
	}
	return nil
}

func create(path string, data []byte, mode os.FileMode) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return fmt.Errorf("%w: %w", errFile, err)
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	if _, err := file.Write(data); err != nil {
		return fmt.Errorf("%w: %w", errFile, err)
	}
	return nil
}

// Leaf reads the certificate.
func (p Pair) Leaf() (*x509.Certificate, error) {
	block, _ := pem.Decode(p.Cert)
	if block == nil {
		return nil, fmt.Errorf("%w: it is no PEM", errFile)
	}
	return x509.ParseCertificate(block.Bytes)
}
