package clusterdir

import (
	"bytes"
	"crypto/tls"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// checkIssuedBy fails the test unless the nodes and the admin have matching keys and certificates of one CA.
func checkIssuedBy(t *testing.T, dir *Dir, ca []byte) {
	t.Helper()
	for _, name := range []string{"a", "b", "c", Admin} {
		pair := must(dir.readPair(name))
		parsed, err := tls.X509KeyPair(pair.Cert, pair.Key)
		if err != nil || !tlsfiles.IssuedBy(parsed.Leaf, tlsfiles.Certificates(ca)...) {
			t.Errorf("%s lacks a key with a certificate of the CA: %v", name, err)
		}
	}
}

func TestMoveToANewCAContinuesAfterEachInterruptedWrite(t *testing.T) {
	t.Parallel()
	// Each case completes a call, and then puts back the files that an interruption would have left as they were.
	for name, test := range map[string]struct {
		calls     int
		unwritten []string
	}{
		"the new CA is not trusted yet": {1, []string{"ca.pem"}},
		"the key of the CA is old":      {2, []string{"ca.key", "a.pem", "admin.pem", "b.pem", "c.pem"}},
		"the last certificate is old":   {2, []string{"c.pem"}},
		"the next CA is not deleted":    {3, []string{nextCA + ".key", nextCA + ".pem"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path, _ := newDirectory(t)
			dir := open(t, path)
			old := must(dir.read(nodearchive.CA))
			var next []byte
			calls := []func(){
				func() {
					must(dir.BeginCARotation(time.Now()))
					next, _ = dir.NextCA()
				},
				func() { check(t, dir.SwitchCA(time.Now())) },
				func() { check(t, dir.RetireCA()) },
			}
			before := map[string][]byte{}
			for _, call := range calls[:test.calls] {
				for _, file := range test.unwritten {
					before[file], _ = dir.read(file) // it exists before the last call
				}
				call()
			}
			check(t, os.MkdirAll(dir.file(nextCAFolder), 0o700))
			for file, content := range before {
				check(t, dir.write(file, content))
			}
			dir.Close()

			dir = open(t, path)
			want := [][]byte{slices.Concat(old, next), slices.Concat(next, old), next}[test.calls-1]
			pending, switched := dir.NextCA()
			got := must(dir.read(nodearchive.CA))
			if !bytes.Equal(got, want) || !bytes.Equal(pending, next) || switched != (test.calls > 1) {
				t.Errorf("switched: %t; ca.pem is\n%swant\n%s", switched, got, want)
			}
			checkIssuedBy(t, dir, [][]byte{old, next, next}[test.calls-1])

			check(t, dir.SwitchCA(time.Now()))
			check(t, dir.RetireCA())
			check(t, dir.RenewCertificate("a", time.Now()))
			checkIssuedBy(t, dir, next)
		})
	}
}

// The nodes may have their new keys already.
func TestRepeatedSwitchChangesNoFile(t *testing.T) {
	t.Parallel()
	path, _ := newDirectory(t)
	dir := open(t, path)
	must(dir.BeginCARotation(time.Now()))
	check(t, dir.SwitchCA(time.Now()))
	before := map[string][]byte{}
	for _, name := range []string{"ca.pem", "ca.key", "a.key", "c.pem", "admin.key"} {
		before[name] = must(dir.read(name))
	}
	if must(dir.BeginCARotation(time.Now())) {
		t.Error("a second move begins during the first")
	}
	check(t, dir.SwitchCA(time.Now()))
	for name, content := range before {
		if !bytes.Equal(must(dir.read(name)), content) {
			t.Errorf("%s has changed", name)
		}
	}
}

func TestSecondMoveLeavesOnlyItsOwnCA(t *testing.T) {
	t.Parallel()
	path, _ := newDirectory(t)
	dir := open(t, path)
	original := must(dir.certificate("ca")).Subject.CommonName
	for _, age := range []time.Duration{time.Minute, 0} {
		begun := time.Now().Add(-age)
		if !must(dir.BeginCARotation(begun)) {
			t.Fatal("no CA was created")
		}
		next, _ := dir.NextCA()
		check(t, dir.SwitchCA(time.Now()))
		check(t, dir.RetireCA())
		checkIssuedBy(t, dir, next)
		name := must(dir.certificate("ca")).Subject.CommonName
		if !bytes.Equal(must(dir.read(nodearchive.CA)), next) || name != original+" of "+begun.UTC().Format(time.RFC3339) {
			t.Errorf("the CA is %q, and ca.pem has\n%s", name, must(dir.read(nodearchive.CA)))
		}
	}
}
