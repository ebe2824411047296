//go:build system

package captures

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestStaleCaptureIsPublishedAndRaisesAFinding(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:01"
	}})
	awaitFindings := func(want ...string) {
		t.Helper()
		harness.Eventually(t, harness.DeployWithin, func() error {
			e, err := m.Environment(production)
			var got []string
			for _, f := range e.GetRowFindings() {
				got = append(got, f.GetLayer()+" "+f.GetCode())
			}
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("the findings are %v, want %q", e.GetRowFindings(), want)
			}
			return err
		})
	}
	m.SQL("CALL fill('places', 100); ALTER TABLE places ADD loaded_at timestamptz DEFAULT now() - interval '37 h'")
	m.Define("places", "gis:places", named+", checks: [{fresh: {within: 36h, column: loaded_at}}]")
	m.Define("daily", "gis:places", named+", checks: [{fresh: {within: 24h}}]")
	m.Define("live", "gis:places", named+", checks: [{fresh: {within: 1s}}]")
	m.Start()
	awaitFindings("live stale", "places stale")
	m.Honua(0, "no value of loaded_at is that recent", "status")
	m.SQL("UPDATE places SET loaded_at = now() WHERE id = 1")
	m.take("places", "Published")
	awaitFindings("live stale")
}
