package security

import (
	"crypto/tls"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// expire replaces a certificate in prod with one that expired a minute ago.
func (w *workstation) expire(name string) {
	w.t.Helper()
	read := func(file string) []byte { return []byte(w.run("cat prod/" + file)) }
	ca, err := tlsfiles.OpenAuthority(tlsfiles.Pair{Cert: read("ca.pem"), Key: read("ca.key")}, time.Now().Add(-2*time.Minute))
	w.must(err)
	leaf, err := tlsfiles.Pair{Cert: read(name + ".pem")}.Leaf()
	w.must(err)
	expired, err := ca.Renew(leaf, time.Minute)
	w.must(err)
	w.must(os.WriteFile(w.path("prod/"+name+".pem"), expired, 0o644))
}

func TestRenewalAfterExpiryNeedsNoRestart(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1, 2, 3) + "; cp prod/node1.tar.gz old.tar.gz")
	for node := 1; node <= 3; node++ {
		w.run(installNode(node))
		w.start(node)
	}
	w.awaitMembers(1, 3, 0)

	w.expire("admin")
	for node := 1; node <= 3; node++ {
		w.nodes[node].Kill()
		w.expire(fmt.Sprintf("node%d", node))
		w.run(fmt.Sprintf("cp prod/node%d.pem host%[1]d/etc/honua/tls/node.pem", node))
		w.start(node)
		w.await("honua health ready --http-address "+w.endpoint(node, 3), "expired at", "honua tls renew")
	}
	w.fails("honua status --timeout 2s", "honua tls renew")

	w.run("honua tls renew --dir prod --valid 9000h")
	for node := 1; node <= 3; node++ {
		w.run(installNode(node), "Renewed")
	}
	w.awaitMembers(1, 3, 0)
	w.run("honua environment pause development --reason renewed")
	w.run("honua node install old.tar.gz --root host1; cmp prod/node1.pem host1/etc/honua/tls/node.pem", "Kept the certificate")

	// A certificate without its key is reported, and the archive repairs it although it is older.
	w.run("honua tls server --dir prod --name new --valid 10000h; mv prod/new.pem host2/etc/honua/tls/node.pem")
	w.await("honua status --exit-code || echo code $?", "could not restart", "node.pem", "node.key", "code 2")
	w.run(installNode(2), "Renewed")
	w.nodes[2].Kill()
	w.start(2)
	w.awaitMembers(2, 3, 0)
}

// awaitCertificate waits until a node presents the certificate in a file.
func (w *workstation) awaitCertificate(node int, file string) {
	w.t.Helper()
	want, err := tlsfiles.Pair{Cert: []byte(w.run("cat " + file))}.Leaf()
	w.must(err)
	config, err := connection.LoadTLS(w.path("pki/ca.pem"), "", "")
	w.must(err)
	harness.Eventually(w.t, harness.StartWithin, func() error {
		conn, err := tls.Dial("tcp", w.endpoint(node, 0), config)
		if err != nil {
			return err
		}
		defer conn.Close()
		if !conn.ConnectionState().PeerCertificates[0].Equal(want) {
			return fmt.Errorf("node%d does not present %s", node, file)
		}
		return nil
	})
}
