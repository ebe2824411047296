package postgis

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

// Anybody can get a certificate from a public CA, so only the host name tells the database from an impostor.
func TestVerifyCAChecksTheHostUnlessARootCertificateIsSet(t *testing.T) {
	server := httptest.NewTLSServer(nil) // its self-signed certificate is for example.com
	defer server.Close()
	root := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(root, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", root) // the system's CAs
	t.Setenv("HOME", t.TempDir())   // no ~/.postgresql/root.crt

	handshake := func(settings string) error {
		config, err := parseConnection("SSL Mode=VerifyCA;Database=gis;Username=honua;" + settings)
		if err != nil {
			t.Fatal(err)
		}
		conn, err := tls.Dial("tcp", server.Listener.Addr().String(), config.ConnConfig.TLSConfig)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	mismatch := handshake("Host=db.test")
	if _, ok := errors.AsType[x509.HostnameError](mismatch); !ok {
		t.Errorf("the certificate of another host: got %v, want an error about the host name", mismatch)
	}
	for _, settings := range []string{"Host=example.com", "Host=db.test;Root Certificate=" + root} {
		if err := handshake(settings); err != nil {
			t.Errorf("%s: %v", settings, err)
		}
	}
}
