//go:build unix

package tlsfiles

import (
	"errors"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestHungFileLeavesTheCertificateInUse(t *testing.T) {
	files := newAuthority(t).client("ada")
	now := start
	s, err := Open(Config{Files: files, Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	// Reading a named pipe blocks until its writer closes it.
	if err := errors.Join(os.Remove(files.CAFile), syscall.Mkfifo(files.CAFile, 0o600)); err != nil {
		t.Fatal(err)
	}
	writer, err := os.OpenFile(files.CAFile, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	now = now.Add(time.Minute)
	wait.Done(t, func() {
		if notice := s.Notice(); notice != "" || !s.Valid() {
			t.Errorf("the certificate is no longer valid: %s", notice)
		}
	})
}
