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

func TestBeginCARotationCanBeRepeated(t *testing.T) {
	path, _ := newDirectory(t)
	dir := open(t, path)
	old := must(dir.read(nodearchive.CA))
	first := must(dir.BeginCARotation(time.Now()))
	second := must(dir.BeginCARotation(time.Now()))
	next, switched := dir.NextCA()
	if !first || second || switched || !bytes.Equal(must(dir.read(nodearchive.CA)), slices.Concat(old, next)) {
		t.Errorf("created: %v, then %v; switched: %v; ca.pem:\n%s", first, second, switched, must(dir.read(nodearchive.CA)))
	}
}

func TestOpenCompletesAnInterruptedSwitch(t *testing.T) {
	path, _ := newDirectory(t)
	dir := open(t, path)
	old := must(dir.read(nodearchive.CA))
	oldKey := must(dir.read("a.key"))
	must(dir.BeginCARotation(time.Now()))
	next, _ := dir.NextCA()
	check(t, dir.writeCertificate("ca", slices.Concat(next, old)))
	check(t, dir.write("admin.key", oldKey)) // as if its certificate had not followed
	dir.Close()

	dir = open(t, path)
	for _, name := range []string{"a", "b", "c", Admin} {
		pair := must(dir.readPair(name))
		parsed, err := tls.X509KeyPair(pair.Cert, pair.Key)
		if err != nil || !tlsfiles.IssuedBy(parsed.Leaf, tlsfiles.Certificates(next)...) || bytes.Equal(pair.Key, oldKey) {
			t.Errorf("%s lacks a new key with a certificate of the new CA: %v", name, err)
		}
	}
	if admin := dir.AdminCertificate(); admin.Subject.CommonName != "alice" || admin.URIs[0].String() != "honua://honua/admin/%2A" {
		t.Errorf("the admin is now %s with %v", admin.Subject, admin.URIs)
	}
}

func TestKeyOfARetiredCAIsNeverUsedAgain(t *testing.T) {
	path, contexts := newDirectory(t)
	dir := open(t, path)
	leaked := must(dir.read("c.key"))
	check(t, dir.RemoveNode("c", contexts))
	must(dir.BeginCARotation(time.Now()))
	check(t, dir.SwitchCA(time.Now()))
	check(t, dir.RetireCA())
	check(t, dir.AddNode(must(nodearchive.ParseNode("c=192.0.2.3")), contexts, time.Now()))
	if _, err := os.Stat(dir.file(nextCAFolder)); err == nil || bytes.Equal(must(dir.read("c.key")), leaked) {
		t.Errorf("the node has its old key, or the next CA is left: %v", err)
	}
}
