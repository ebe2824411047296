//go:build unix

package installer

import (
	"bytes"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

const day = 24 * time.Hour

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// installNode writes the keys and settings of a node below a new root. It leaves out the binary and its check.
func installNode(t *testing.T, ca, certificate, key []byte) nodearchive.Layout {
	t.Helper()
	archive := &nodearchive.Archive{
		Node: nodearchive.Node{Name: "node1", Host: "127.0.0.1", BootstrapExpect: 1},
		Files: map[string][]byte{
			nodearchive.CA:             ca,
			nodearchive.Certificate:    certificate,
			nodearchive.Key:            key,
			nodearchive.SharedSettings: []byte(`{"GitOps": {"RepositoryUrl": "file:///maps", "Watcher": {"Environment": "a"}}}`),
		},
	}
	in := must(newInstaller(archive, Options{Root: t.TempDir()}))
	if err := in.putArchive(); err != nil {
		t.Fatal(err)
	}
	in.put(in.layout.Settings(), must(archive.Settings(in.layout)), groupFile)
	must(in.commit())
	return in.layout
}

func TestInstalledCertificateIsReplacedOnlyByALaterOne(t *testing.T) {
	now := time.Now()
	ca := must(tlsfiles.NewAuthority("test", now.Add(-30*day), 900*day))
	issuer := func(age time.Duration) *tlsfiles.Authority { return must(tlsfiles.OpenAuthority(ca, now.Add(-age))) }
	node := must(issuer(20*day).IssueServer("honua", []string{"127.0.0.1"}, 365*day))
	original := node.Cert
	renewed := must(issuer(10*day).Renew(must(node.Leaf()), 365*day))
	shortened := must(issuer(day).Renew(must(node.Leaf()), 30*day))

	for name, test := range map[string]struct {
		installed, offered, want []byte
		progress                 string
	}{
		"a renewal":                      {original, renewed, renewed, "Renewed"},
		"a renewal that expires earlier": {renewed, shortened, shortened, "Renewed"},
		"the same archive":               {renewed, renewed, renewed, "Kept"},
		"an old archive":                 {renewed, original, renewed, "Kept"},
		"an old one that expires later":  {shortened, renewed, shortened, "Kept"},
		"a damaged certificate":          {[]byte("damaged"), original, original, "Renewed"},
	} {
		t.Run(name, func(t *testing.T) {
			layout := installNode(t, ca.Cert, test.installed, node.Key)
			archive := &nodearchive.Archive{
				Node:  nodearchive.Node{Name: "node1"},
				Files: map[string][]byte{nodearchive.CA: ca.Cert, nodearchive.Certificate: test.offered},
			}
			var progress strings.Builder
			if _, err := Install(t.Context(), archive, Options{Root: layout.Root, Progress: &progress}); err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(must(os.ReadFile(layout.File(nodearchive.Certificate))), test.want) {
				t.Error("the wrong certificate is installed")
			}
			if !strings.Contains(progress.String(), test.progress+" the certificate") {
				t.Errorf("the output lacks %q:\n%s", test.progress, &progress)
			}
		})
	}
}
