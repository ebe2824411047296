package checks

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"
)

// The voters write their backups to one claim that all of them can mount. The read replicas write none.
func TestBackupsComponent(t *testing.T) {
	folder := copied(t)
	overlay := filepath.Join(folder, "overlays/example/kustomization.yaml")
	content, err := os.ReadFile(overlay)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(overlay, append(content, "components: [../../components/backups]\n"...), 0o600); err != nil {
		t.Fatal(err)
	}
	o := renderIn(t, folder, "overlays/example")
	for _, w := range o.workloads() {
		o.checkPod(t, w)
		o.checkVolumes(t, w)
		directory := checkConfiguration(t, o, w).Backup.Directory
		if !strings.HasPrefix(w.name, "StatefulSet") {
			if directory != "" {
				t.Errorf("%s writes backups to %s", w.name, directory)
			}
			continue
		}
		claim := o.claimAt(w, directory)
		if claim == nil || claim.Namespace != w.namespace || !slices.Contains(claim.Spec.AccessModes, core.ReadWriteMany) {
			t.Errorf("%s: the backup directory %q is on no shared claim: %v", w.name, directory, claim)
		}
	}
}

// claimAt returns the claim that is mounted at a path for writing, or nil.
func (o *objects) claimAt(w workload, path string) *core.PersistentVolumeClaim {
	for _, m := range w.pod.Spec.Containers[0].VolumeMounts {
		for _, v := range w.pod.Spec.Volumes {
			if m.MountPath == path && !m.ReadOnly && v.Name == m.Name && v.PersistentVolumeClaim != nil {
				return o.claims[v.PersistentVolumeClaim.ClaimName]
			}
		}
	}
	return nil
}
