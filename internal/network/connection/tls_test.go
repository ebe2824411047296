package connection

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

func TestFilesForTLS(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(empty, []byte("to be filled\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, files := range map[string][3]string{
		"holds no certificate":                         {empty, "", ""},
		"a certificate and its key are given together": {"", "", "ann.key"},
	} {
		if _, err := LoadTLS(files[0], files[1], files[2]); !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", files, err)
		}
	}
}

// Go would omit the certificate, and the node would report that the caller has no credentials.
func TestOnlyCredentialIsPresentedWhicheverAuthoritiesTheNodeLists(t *testing.T) {
	pair, err := tlsfiles.NewAuthority("ann", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "ann.pem")
	if err := os.WriteFile(file, slices.Concat(pair.Cert, pair.Key), 0o600); err != nil {
		t.Fatal(err)
	}
	for token, presented := range map[string]bool{"": true, "a token": false} {
		target, err := Resolve(Options{Address: "a1", Cert: file, Key: file, Token: token}, func(string) string { return "" })
		if err != nil {
			t.Fatal(err)
		}
		if (target.TLS.GetClientCertificate != nil) != presented {
			t.Errorf("with the token %q, the certificate is not left to Go's choice: %t", token, !presented)
		}
	}
}
