package tlsfiles

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func TestRenewedCertificateFitsTheOldKey(t *testing.T) {
	a := newAuthority(t)
	files := a.server("node", "honua")
	old := open(t, files).material().cert.Leaf
	renewed, err := a.ca.Renew(old, 3*year)
	if err := errors.Join(err, os.WriteFile(files.CertFile, renewed, 0o644)); err != nil {
		t.Fatal(err)
	}
	later := func() time.Time { return start.Add(2 * year) }
	if _, err := Open(Config{Files: files, Role: ServerRole("honua"), Now: later}); err != nil {
		t.Error(err)
	}
	if _, err := newAuthority(t).ca.Renew(old, year); !errors.Is(err, errIssue) {
		t.Errorf("renewal by another CA: %v", err)
	}
}

func TestUnusableReportsACertificateWithoutItsKey(t *testing.T) {
	a := newAuthority(t)
	files := a.server("node", "honua")
	next := a.server("next", "honua")
	now := start
	source, err := Open(Config{Files: files, Now: func() time.Time { return now }})
	if err := errors.Join(err, os.Chtimes(next.CertFile, start, start), os.Rename(next.CertFile, files.CertFile)); err != nil {
		t.Fatal(err)
	}
	now = now.Add(time.Minute)
	if got := source.Unusable(); !strings.Contains(got, files.CertFile) || !strings.Contains(got, files.KeyFile) {
		t.Errorf("%q does not name both files", got)
	}
	copyFile(t, next.KeyFile, files.KeyFile)
	now = now.Add(time.Minute)
	if got := source.Unusable(); got != "" {
		t.Errorf("with the matching key: %s", got)
	}
}
