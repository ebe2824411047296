package checks

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/buildinfo"
)

func TestExamplesRunTheImageThatTheGuidePushes(t *testing.T) {
	commands := documented(t, "console kubernetes image").Commands()
	pushed := strings.TrimPrefix(commands[len(commands)-1], "docker push ")
	checkImages(t, render(t, "overlays/example"), pushed)
	checkImages(t, render(t, "overlays/existing-secrets"), pushed)
	checkImages(t, renderChart(t, "honua", valuesOf(t, documented(t, "yaml helm-values").Text)), pushed)
}

func TestChartAndOverlaysRunTheReleasedImage(t *testing.T) {
	const released = "ghcr.io/honua-io/honua-gitops:v" + buildinfo.Next
	checkImages(t, renderChart(t, "honua", smallest), released)
	for _, overlay := range []string{"base", "overlays/production", "overlays/staging"} {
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
