package checks

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// releasedManifests extracts the Kustomize folders of the newest release, and enables both components in its example.
func releasedManifests(t *testing.T) (folder string) {
	t.Helper()
	folder = t.TempDir()
	archive, err := exec.CommandContext(t.Context(), "git", "-C", root, "archive", released.Newest+":deploy/kubernetes").Output()
	if err != nil {
		t.Fatalf("the history lacks %s; run git fetch --unshallow: %v", released.NewestVersion, err)
	}
	unpack := exec.CommandContext(t.Context(), "tar", "-xC", folder)
	unpack.Stdin = bytes.NewReader(archive)
	must(t, unpack.Run())
	writeSecretFiles(t, folder)
	example := filepath.Join(folder, "overlays/example/kustomization.yaml")
	text, err := os.ReadFile(example)
	must(t, err)
	must(t, os.WriteFile(example, append(text, "components: [../../components/backups, ../../components/prometheus]\n"...), 0o600))
	return folder
}

func TestReleasedOverlaysApplyOntoTheirVolumes(t *testing.T) {
	before := releasedManifests(t)
	after := copied(t)
	must(t, os.RemoveAll(filepath.Join(after, "overlays")))
	must(t, os.CopyFS(filepath.Join(after, "overlays"), os.DirFS(filepath.Join(before, "overlays"))))
	for _, overlay := range []string{"overlays/example", "overlays/production", "overlays/staging"} {
		t.Run(overlay, func(t *testing.T) {
			old := renderIn(t, before, overlay)
			current := renderIn(t, after, overlay)
			checkReplaces(t, old, current)
			for i, w := range current.workloads() {
				if !reflect.DeepEqual(parseConfiguration(t, current, w).GitOps, parseConfiguration(t, old, old.workloads()[i]).GitOps) {
					t.Errorf("%s has other GitOps settings", w.name)
				}
			}
			if !reflect.DeepEqual(old.ingresses["honua"].Spec, current.ingresses["honua"].Spec) {
				t.Error("the Ingress differs")
			}
		})
	}
}

func TestChartCanAdoptAReleasedOverlay(t *testing.T) {
	old := renderIn(t, releasedManifests(t), "overlays/example")
	checkReplaces(t, old, renderChart(t, "honua", smallest, "../components/backups/values.yaml"))
}

// checkReplaces checks that Kubernetes accepts the current objects as updates of the old ones, and that the nodes then find
// their data and their peers.
func checkReplaces(t *testing.T, old, current *objects) {
	t.Helper()
	kept := func(o *objects) map[string]any {
		voters := o.sets["honua"].Spec
		c := parseConfiguration(t, o, o.workloads()[0])
		fields := map[string]any{
			"the voters' selector":      voters.Selector,
			"the voters' Service":       voters.ServiceName,
			"the voters' claims":        voters.VolumeClaimTemplates,
			"the order of their starts": voters.PodManagementPolicy,
			"the owner of their files":  voters.Template.Spec.SecurityContext,
			"the readers' selector":     o.readers["honua-readers"].Spec.Selector,
			"the cluster's settings":    c.Cluster,
			"the folders of state":      []string{c.GitOps.StateDirectory, c.GitOps.ApprovalDirectory, c.Registry.DataDirectory, c.Backup.Directory},
		}
		for _, mount := range voters.Template.Spec.Containers[0].VolumeMounts {
			fields["the mount of "+mount.Name] = mount
		}
		for name, claim := range o.claims {
			fields["the claim "+name] = claim.Spec
		}
		for name, service := range o.services {
			fields["the Service "+name] = []any{service.Spec.ClusterIP, service.Spec.Ports}
		}
		return fields
	}
	got := kept(current)
	for name, want := range kept(old) {
		if !reflect.DeepEqual(got[name], want) {
			t.Errorf("%s changed from %+v to %+v", name, want, got[name])
		}
	}
}
