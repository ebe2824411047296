//go:build system

package captures

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestTargetThatListsCapturedHearsOfAutomaticPublications(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Notifications"].(harness.Section)["team"].(harness.Section)["Events"] = []string{"captured"}
	}})
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named)
	m.Start()
	m.SQL("CALL fill('places', 101)")
	m.take("places", "Published")
	harness.Eventually(t, harness.DeployWithin, func() error {
		if got := m.notified("gis:places"); len(got) != 1 || got[0] != "captured" {
			return fmt.Errorf("the target got %q", got)
		}
		return nil
	})
}
