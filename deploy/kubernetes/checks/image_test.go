package checks

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func TestExampleRunsTheImageThatTheGuidePushes(t *testing.T) {
	example := render(t, "overlays/example")
	t.Chdir("../../..") // the manual belongs to the module there
	commands := pages.One(t, "console kubernetes image").Commands()
	checkImages(t, example, strings.TrimPrefix(commands[len(commands)-1], "docker push "))
}

// A release checks only the tag in the base.
func TestOverlaysInheritTheReleasedImage(t *testing.T) {
	released := render(t, "base").sets["honua"].Spec.Template.Spec.Containers[0].Image
	for _, overlay := range []string{"overlays/production", "overlays/staging"} {
		checkImages(t, render(t, overlay), released)
	}
}

func checkImages(t *testing.T, o *objects, want string) {
	t.Helper()
	for _, w := range o.workloads() {
		for _, container := range slices.Concat(w.pod.Spec.InitContainers, w.pod.Spec.Containers) {
			if container.Image != want {
				t.Errorf("%s runs %s, want %s", w.name, container.Image, want)
			}
		}
	}
}
