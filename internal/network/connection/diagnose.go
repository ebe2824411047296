package connection

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// ErrTrust means that somebody accepts connections at an address, but that the two ends do not agree about TLS or about a
// certificate. It is in the cause of an ErrUnreachable, and its text says what to do.
var ErrTrust = errors.New("the connection is not trusted")

// diagnoseTimeout limits the search for the reason why no node can be called.
const diagnoseTimeout = time.Second

// Diagnose finds out why none of the addresses could be called. It returns nil if nobody accepts connections there.
func (c Target) Diagnose(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), diagnoseTimeout)
	defer cancel()
	for _, address := range c.Addresses {
		if why := c.greet(ctx, address); why != "" {
			return fmt.Errorf("%w: %s", ErrTrust, why)
		}
	}
	return nil
}

// greet begins a connection as gRPC does, and says in words why it fails. It returns "" if nobody answers, or if all is
// well by now.
func (c Target) greet(ctx context.Context, address string) string {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return ""
	}
	defer conn.Close()
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return ""
		}
	}
	if c.TLS == nil {
		asked := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}}) //nolint:gosec // it sends nothing
		if asked.HandshakeContext(ctx) == nil {
			return fmt.Sprintf("the node at %s expects TLS: name the cluster's CA certificate with --ca or HONUA_CA", address)
		}
		return ""
	}
	config := c.TLS.Clone()
	config.NextProtos = []string{"h2"}
	if config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(address) // Validate has split it before
	}
	secured := tls.Client(conn, config)
	err = secured.HandshakeContext(ctx)
	if err == nil {
		// With TLS 1.3, the server refuses a certificate only after the client's part of the handshake.
		_, err = secured.Read(make([]byte, 1))
	}
	return c.explain(address, config.ServerName, err)
}

// explain says in words what is wrong with a certificate, and what to do; "" for other errors.
func (c Target) explain(address, name string, err error) string {
	invalid, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	unknownCA, isUnknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	host, isWrongHost := errors.AsType[x509.HostnameError](err)
	_, isPlaintext := errors.AsType[tls.RecordHeaderError](err)
	_, isAlert := errors.AsType[tls.AlertError](err)
	operation, isOperation := errors.AsType[*net.OpError](err)
	switch {
	case isInvalid && invalid.Reason == x509.Expired:
		return fmt.Sprintf("the certificate of the node at %s is valid from %s to %s: renew it with honua tls renew, "+
			"and replace its file on that node with honua node install; nothing has to be restarted",
			address, date(invalid.Cert.NotBefore), date(invalid.Cert.NotAfter))
	case isUnknownCA:
		issuer := "another CA"
		if unknownCA.Cert != nil {
			issuer = fmt.Sprintf("the CA %q", unknownCA.Cert.Issuer.CommonName)
		}
		return fmt.Sprintf("the certificate of the node at %s was issued by %s, which is not trusted here: name its file with --ca or HONUA_CA", address, issuer)
	case isWrongHost:
		return fmt.Sprintf("the certificate of the node at %s has the names %s, and not %s: use one of them as the host, or issue a certificate for this name with honua tls server",
			address, strings.Join(namesIn(host.Certificate), ", "), name)
	case isPlaintext:
		return fmt.Sprintf("the node at %s has no TLS: leave out --ca, --cert and --key, and HONUA_CA, HONUA_CERT and HONUA_KEY", address)
	case isAlert, isOperation && operation.Op == "remote error":
		if notice := c.CertificateNotice(); notice != "" {
			return "your own " + strings.TrimPrefix(notice, "the ") + ": issue a new one with honua tls client, or with honua tls renew for an admin"
		}
		return fmt.Sprintf("the node at %s refuses your certificate (%v): it must be issued by a CA that the node trusts; issue one with honua tls client", address, err)
	}
	return ""
}

func date(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func namesIn(certificate *x509.Certificate) []string {
	names := append([]string{}, certificate.DNSNames...)
	for _, ip := range certificate.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// CertificateNotice says that the caller's certificate has expired or soon will, or "".
func (c Target) CertificateNotice() string {
	if c.TLS == nil || len(c.TLS.Certificates) == 0 || c.TLS.Certificates[0].Leaf == nil {
		return ""
	}
	return tlsfiles.NoticeOf(c.CertFile, c.TLS.Certificates[0].Leaf, time.Now())
}
