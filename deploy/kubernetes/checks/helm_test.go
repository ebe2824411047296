package checks

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	kyaml "sigs.k8s.io/kustomize/kyaml/yaml"
)

const (
	chart    = "../../helm/honua"
	smallest = chart + "/ci/smallest-values.yaml"
	fullest  = chart + "/ci/fullest-values.yaml"
)

// helm runs a command of Helm that needs no cluster. Its error has what Helm printed.
func helm(t *testing.T, args []string, values ...string) (string, error) {
	t.Helper()
	for _, file := range values {
		args = append(args, "--values", file)
	}
	command := exec.CommandContext(t.Context(), "helm", args...)
	command.Env = append(os.Environ(), "KUBECONFIG="+os.DevNull)
	var problems bytes.Buffer
	command.Stderr = &problems
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("helm %s: %w\n%s%s", args[0], err, out, &problems)
	}
	return string(out), nil
}

// valuesOf writes values to a file, and returns its path.
func valuesOf(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "values.yaml")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	return file
}

// manifest is an object of the chart.
type manifest struct {
	*kyaml.RNode
	// template is the name of the file that it comes from.
	template string
}

// template renders the chart into a namespace. The release's name is not the chart's, because Flux and Argo CD choose others.
func template(t *testing.T, namespace string, values ...string) []manifest {
	t.Helper()
	out, err := helm(t, []string{"template", "maps", chart, "--namespace", namespace}, values...)
	must(t, err)
	return split(t, out)
}

// split parses the output of helm template.
func split(t *testing.T, out string) (manifests []manifest) {
	t.Helper()
	for _, document := range strings.Split(out, "---\n# Source: ")[1:] {
		source, text, _ := strings.Cut(document, "\n")
		node, err := kyaml.Parse(text)
		must(t, err)
		manifests = append(manifests, manifest{node, path.Base(source)})
	}
	return manifests
}

// renderChart returns the objects of the chart in a namespace.
func renderChart(t *testing.T, namespace string, values ...string) *objects {
	t.Helper()
	o := &objects{}
	for _, m := range template(t, namespace, values...) {
		if m.GetNamespace() != namespace {
			t.Errorf("%s %s is in the namespace %q", m.GetKind(), m.GetName(), m.GetNamespace())
		}
		o.add(t, m.RNode)
	}
	return o
}
