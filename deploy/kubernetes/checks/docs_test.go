package checks

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
	kyaml "sigs.k8s.io/kustomize/kyaml/yaml"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// root is the folder of the program's module.
const root = "../../.."

// documented returns the one block of the manual with this language and mark.
func documented(t *testing.T, info string) pages.Block {
	t.Helper()
	here, err := os.Getwd()
	must(t, err)
	t.Chdir(root) // the manual belongs to the module there
	defer t.Chdir(here)
	return pages.One(t, info)
}

// These stand in for the programs that would contact other hosts. kubectl writes each Secret to a folder in $SECRETS.
const (
	fakeKeyscan = `echo "$1 ssh-ed25519 AAAA"`
	fakeKubectl = `[ "$3 $4 $5" = "create secret generic" ] || exit 0
secret=$SECRETS/$6
shift 6
mkdir "$secret"
for flag; do
  source=${flag#--from-file=}
  cp "${source#*=}" "$secret/${source%%=*}"
done`
)

// The documented commands create every Secret and key that the documented values need, with a certificate for all names by
// which nodes and operators call the pods.
func TestDocumentedSecrets(t *testing.T) {
	programs := t.TempDir()
	build := exec.CommandContext(t.Context(), "go", "build", "-C", root, "-o", programs, "./cmd/honua")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	for name, script := range map[string]string{"ssh-keyscan": fakeKeyscan, "kubectl": fakeKubectl} {
		must(t, os.WriteFile(filepath.Join(programs, name), []byte("#!/bin/sh -e\n"+script+"\n"), 0o700))
	}
	checkout := t.TempDir()
	must(t, os.MkdirAll(filepath.Join(checkout, "deploy/helm"), 0o700))
	secrets := t.TempDir()
	shell := pages.Shell{Dir: checkout, Env: []string{"PATH=" + programs + ":" + os.Getenv("PATH"), "SECRETS=" + secrets}}
	for _, command := range documented(t, "console kubernetes secrets").Commands() {
		_, err := shell.Run(t, command)
		must(t, err)
	}

	o := renderChart(t, "honua", valuesOf(t, documented(t, "yaml helm-values").Text))
	o.secrets = readSecrets(t, secrets)
	o.check(t)
	certificate, err := tlsfiles.Pair{Cert: o.secrets["honua-tls"].Data["tls.crt"]}.Leaf()
	must(t, err)
	checkNodeNames(t, certificate, "honua", "honua")
}

// readSecrets reads the folders that fakeKubectl wrote.
func readSecrets(t *testing.T, folder string) map[string]*core.Secret {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*/*"))
	must(t, err)
	secrets := map[string]*core.Secret{}
	for _, file := range files {
		name := filepath.Base(filepath.Dir(file))
		content, err := os.ReadFile(file)
		if err != nil || len(content) == 0 {
			t.Fatalf("%s of the Secret %s is empty: %v", filepath.Base(file), name, err)
		}
		if secrets[name] == nil {
			secrets[name] = &core.Secret{Data: map[string][]byte{}}
		}
		secrets[name].Data[filepath.Base(file)] = content
	}
	return secrets
}

func TestDocumentedValuesRender(t *testing.T) {
	first := valuesOf(t, documented(t, "yaml helm-values").Text)
	for _, info := range []string{"yaml helm-backups", "yaml helm-ingress", "yaml helm-cert-manager"} {
		t.Run(info, func(t *testing.T) {
			o := renderChart(t, "honua", first, valuesOf(t, documented(t, info).Text))
			o.addSecrets(guideSecrets())
			o.addSecrets(map[string][]string{"honua-s3": {"access-key", "secret-key"}})
			o.check(t)
		})
	}
}

func TestDocumentedArgoCDAndFluxReleasesRender(t *testing.T) {
	for info, paths := range map[string]struct{ chart, values string }{
		"yaml argocd": {"spec.source.path", "spec.source.helm.valuesObject"},
		"yaml flux":   {"spec.chart.spec.chart", "spec.values"},
	} {
		t.Run(info, func(t *testing.T) {
			documents := strings.Split(documented(t, info).Text, "\n---\n")
			release, err := kyaml.Parse(documents[len(documents)-1])
			must(t, err)
			folder, err := release.GetString(paths.chart)
			must(t, err)
			_, err = os.Stat(filepath.Join(root, folder, "Chart.yaml"))
			must(t, err)
			values, err := release.Pipe(kyaml.Lookup(strings.Split(paths.values, ".")...))
			must(t, err)
			o := renderChart(t, "honua", valuesOf(t, values.MustString()))
			o.addSecrets(guideSecrets())
			o.check(t)
		})
	}
}
