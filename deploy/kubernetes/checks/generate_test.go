package checks

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	kyaml "sigs.k8s.io/kustomize/kyaml/yaml"
	"sigs.k8s.io/yaml"
)

const (
	// valuesFile is the only file of a generated folder that is written by hand.
	valuesFile = "values.yaml"
	// votersPatch is the file in which a component changes the StatefulSet.
	votersPatch = "voters.yaml"
)

// TestGeneratedFilesAreCurrent generates the chart's alert rules, and then the Kustomize folders from the chart.
// UPDATE_GOLDEN=1 writes them.
func TestGeneratedFilesAreCurrent(t *testing.T) {
	checkGenerated(t, chart+"/files", "deploy/prometheus", map[string][]byte{"rules.yaml": alertRules(t)})

	const source = "deploy/helm/honua"
	baseValues := filepath.Join("../base", valuesFile)
	base := withoutHelm(t, baseValues)
	checkGenerated(t, "../base", source, kustomization(t, "v1beta1", "Kustomization", base, nil))

	components, err := filepath.Glob("../components/*")
	must(t, err)
	for _, folder := range components {
		added, patch := difference(t, base, withoutHelm(t, baseValues, filepath.Join(folder, valuesFile)))
		checkGenerated(t, folder, source, kustomization(t, "v1alpha1", "Component", added, patch))
	}
}

// checkGenerated checks that a folder has exactly these files, apart from its values.
func checkGenerated(t *testing.T, folder, source string, files map[string][]byte) {
	t.Helper()
	const update = "UPDATE_GOLDEN=1 make test-kubernetes"
	for name, content := range files {
		path := filepath.Join(folder, name)
		want := append([]byte("# Generated from "+source+" by "+update+". DO NOT EDIT.\n"), content...)
		if os.Getenv("UPDATE_GOLDEN") != "" {
			must(t, os.WriteFile(path, want, 0o644))
		}
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is outdated: run %s", path, update)
		}
	}
	entries, err := os.ReadDir(folder)
	must(t, err)
	for _, entry := range entries {
		if entry.Name() != valuesFile && files[entry.Name()] == nil {
			t.Errorf("%s is not generated from %s: delete it", filepath.Join(folder, entry.Name()), source)
		}
	}
}

// alertRules returns the rule files of deploy/prometheus as one. A chart cannot read files outside its folder.
func alertRules(t *testing.T) []byte {
	t.Helper()
	var groups []any
	for _, name := range []string{"honua.rules.yml", "honua-slo.rules.yml"} {
		content, err := os.ReadFile("../../prometheus/" + name)
		must(t, err)
		var file struct {
			Groups []any `json:"groups"`
		}
		must(t, yaml.Unmarshal(content, &file))
		groups = append(groups, file.Groups...)
	}
	text, err := yaml.Marshal(map[string]any{"groups": groups})
	must(t, err)
	return text
}

// withoutHelm renders the chart, and removes its hooks and whatever describes a release. An overlay sets the namespace, and
// changes the settings that the checksum would describe.
func withoutHelm(t *testing.T, values ...string) []manifest {
	t.Helper()
	manifests := slices.DeleteFunc(template(t, "honua", values...), func(m manifest) bool {
		return m.GetAnnotations()["helm.sh/hook"] != ""
	})
	for _, m := range manifests {
		for _, metadata := range []string{"metadata", "spec/template/metadata"} {
			remove := func(field, key string) {
				must(t, m.PipeE(kyaml.Lookup(strings.Split(metadata+"/"+field, "/")...), kyaml.Clear(key)))
			}
			remove("", "namespace")
			remove("labels", "app.kubernetes.io/instance")
			remove("labels", "app.kubernetes.io/managed-by")
			remove("labels", "helm.sh/chart")
			remove("annotations", "checksum/settings")
			remove("annotations", "helm.sh/resource-policy")
			must(t, m.PipeE(kyaml.Lookup(strings.Split(metadata, "/")...), kyaml.FieldClearer{Name: "annotations", IfEmpty: true}))
		}
	}
	return manifests
}

// difference returns the objects that a component adds to the base, and its patch of the voters, or nil.
func difference(t *testing.T, base, extended []manifest) (added []manifest, patch []byte) {
	t.Helper()
	for _, m := range extended {
		i := slices.IndexFunc(base, func(b manifest) bool { return b.GetKind() == m.GetKind() && b.GetName() == m.GetName() })
		switch {
		case i < 0:
			added = append(added, m)
		case base[i].MustString() == m.MustString():
		case m.GetKind() == "StatefulSet":
			patch = statefulSetPatch(t, base[i], m)
		default:
			t.Fatalf("a component changes the %s %s, but only patches of the StatefulSet are generated", m.GetKind(), m.GetName())
		}
	}
	return added, patch
}

func statefulSetPatch(t *testing.T, from, to manifest) []byte {
	t.Helper()
	before, err := from.MarshalJSON()
	must(t, err)
	after, err := to.MarshalJSON()
	must(t, err)
	encoded, err := strategicpatch.CreateTwoWayMergePatch(before, after, apps.StatefulSet{})
	must(t, err)
	patch := map[string]any{"apiVersion": to.GetApiVersion(), "kind": to.GetKind(), "metadata": map[string]any{"name": to.GetName()}}
	must(t, json.Unmarshal(encoded, &patch))
	removeOrderDirectives(patch)
	text, err := yaml.Marshal(patch)
	must(t, err)
	return text
}

// removeOrderDirectives removes the keys $setElementOrder/FIELD, which Kustomize does not know.
func removeOrderDirectives(node any) {
	switch node := node.(type) {
	case map[string]any:
		maps.DeleteFunc(node, func(key string, _ any) bool { return strings.HasPrefix(key, "$setElementOrder/") })
		for _, child := range node {
			removeOrderDirectives(child)
		}
	case []any:
		for _, child := range node {
			removeOrderDirectives(child)
		}
	}
}

// kustomization returns the files of a base or a component. Each object is in a file with the name of its template.
func kustomization(t *testing.T, version, kind string, manifests []manifest, patch []byte) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	for _, m := range manifests {
		if files[m.template] != nil {
			files[m.template] = append(files[m.template], "---\n"...)
		}
		files[m.template] = append(files[m.template], m.MustString()...)
	}
	index := map[string]any{"apiVersion": "kustomize.config.k8s.io/" + version, "kind": kind, "resources": slices.Sorted(maps.Keys(files))}
	if patch != nil {
		files[votersPatch] = patch
		// With a target, the patch applies in any namespace.
		index["patches"] = []any{map[string]any{"path": votersPatch, "target": map[string]any{"kind": "StatefulSet", "name": "honua"}}}
	}
	text, err := yaml.Marshal(index)
	must(t, err)
	files["kustomization.yaml"] = text
	return files
}
