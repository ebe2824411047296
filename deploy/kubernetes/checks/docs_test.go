package checks

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// The documented commands make every file that the example overlay needs, with a certificate for all names by which nodes and
// operators call the pods. No command asks another host: a program in place of ssh-keyscan prints a key.
func TestDocumentedSecrets(t *testing.T) {
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	programs := t.TempDir()
	checkout := t.TempDir()
	t.Chdir("../../..") // the manual belongs to the module there
	block := pages.Marked(t, "kubernetes secrets")[0]
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", programs, "./cmd/honua").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Chdir(here)
	scan := "#!/bin/sh\necho \"$1 ssh-ed25519 AAAA\"\n"
	if err := os.WriteFile(filepath.Join(programs, "ssh-keyscan"), []byte(scan), 0o700); err != nil {
		t.Fatal(err)
	}
	folder := filepath.Join(checkout, "deploy/kubernetes")
	if err := os.CopyFS(folder, os.DirFS("..")); err != nil {
		t.Fatal(err)
	}
	shell := pages.Shell{Dir: checkout, Env: []string{"PATH=" + programs + ":" + os.Getenv("PATH")}}
	for _, command := range block.Commands() {
		if _, err := shell.Run(t, command); err != nil {
			t.Fatal(err)
		}
	}

	secrets := renderIn(t, folder, "overlays/example").plainSecrets()
	for _, name := range []string{"honua-secrets", "honua-git", "honua-tls"} {
		if secrets[name] == nil || len(secrets[name].Data) < 2 {
			t.Fatalf("the Secret %s lacks something: %v", name, secrets[name])
		}
		for key, value := range secrets[name].Data {
			if len(value) == 0 {
				t.Errorf("%s of the Secret %s is empty", key, name)
			}
		}
	}
	encoded, _ := pem.Decode(secrets["honua-tls"].Data["tls.crt"])
	certificate, err := x509.ParseCertificate(encoded.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	for _, host := range []string{"honua-0.honua-peers", "honua-admin", "honua-admin.honua.svc", "localhost"} {
		if err := certificate.VerifyHostname(host); err != nil {
			t.Error(err)
		}
	}
}
