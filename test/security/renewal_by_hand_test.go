package security

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The certificates, settings and nodes are those of the newest release and its guide for an installation by hand.
func TestRenewalOfAClusterFromTheReleasedGuide(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	old := released.Binary(t, released.Newest)
	guide, err := os.ReadFile(filepath.Join(released.Source(t, released.Newest), "docs/operations/install-manual.md"))
	w.must(err)
	block := func(info string) string {
		_, rest, _ := strings.Cut(string(guide), "```"+info+"\n")
		text, _, _ := strings.Cut(rest, "```")
		return text
	}
	w.run(strings.NewReplacer("$ honua", old, "$ ", "").Replace(block("console systemd certificates")))
	w.run("export HONUA_CA=pki/ca.pem HONUA_CERT=pki/alice.pem HONUA_KEY=pki/alice.key")
	for node := 1; node <= 3; node++ {
		settings := w.installByHand(node, block("json appsettings"))
		w.startCommand(node, exec.Command(old, "server", "--config", settings))
	}
	w.awaitMembers(1, 3, 0)

	w.run("honua tls renew --dir pki --valid 9000h", "pki/alice.pem is valid until")
	if files := w.run("tar -tzf pki/node1.tar.gz"); files != "ca.pem\nnode.json\nnode.pem\n" {
		t.Errorf("the archive has:\n%s", files)
	}
	w.fails("honua node install pki/node1.tar.gz --root empty", "only renews a certificate")
	w.fails("honua cluster add-node --dir pki"+w.specs(4), "honua tls server")
	for node := 1; node <= 3; node++ {
		w.run(fmt.Sprintf("honua node install pki/node%d.tar.gz --root host%[1]d", node), "Renewed")
		w.awaitCertificate(node, fmt.Sprintf("pki/node%d.pem", node))
	}
	w.nodes[1].Kill()
	w.startCommand(1, exec.Command(harness.Binary(t), "server", "--config", w.path("host1/etc/honua/appsettings.Production.json")))
	w.awaitMembers(1, 3, 0)
}

// installByHand copies a node's files from pki, moves the documented settings to loopback, and returns their path.
func (w *workstation) installByHand(node int, settings string) string {
	w.t.Helper()
	root := w.path(fmt.Sprintf("host%d", node))
	w.run(fmt.Sprintf("mkdir -p %s; cp pki/{ca.pem,gossip.key} %[1]s; cp pki/node%d.pem %[1]s/node.pem; cp pki/node%[2]d.key %[1]s/node.key",
		root+"/etc/honua/tls", node))
	settings = strings.NewReplacer(
		`["10.0.0.1:7702`, `["`+w.endpoint(1, 2),
		"10.0.0.2:7702", w.endpoint(2, 2),
		"10.0.0.3:7702", w.endpoint(3, 2),
		"10.0.0.1:7700", w.endpoint(node, 0),
		"10.0.0.1:7701", w.endpoint(node, 1),
		"10.0.0.1:7702", w.endpoint(node, 2),
		":5000", w.endpoint(node, 3),
		"127.0.0.1:5080", w.endpoint(node, 4),
		"node1", fmt.Sprintf("node%d", node),
		"/etc/honua", root+"/etc/honua",
		"/var/honua", root+"/var/honua",
		"git@github.com:your-org/honua-config.git", "file://"+w.path("config"),
	).Replace(settings)
	if strings.Contains(settings, "10.0.0.") || strings.Contains(settings, "github.com") {
		w.t.Fatalf("the settings name another machine:\n%s", settings)
	}
	path := root + "/etc/honua/appsettings.Production.json"
	w.must(os.WriteFile(path, []byte(settings), 0o600))
	return path
}
