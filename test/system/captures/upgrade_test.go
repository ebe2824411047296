//go:build system && oldreleases

package captures

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestStatusSaysThatACaptureKeyIsNotInEffect(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100)")
	m.sources(`"gis"`, `{"every": "1h"}`)
	m.Define("places", "gis:places", named)
	node := m.Nodes[0]
	node.Use(released.Binary(t, released.Sixth))
	m.Start()
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	m.Leader()
	m.Honua(0, "", "cluster", "finish-upgrade")
	m.Honua(2, "the tables of gis are served live", "status", "--exit-code")

	m.Define("places", "gis:places", named+", description: Captured")
	m.Deploy("Change anything")
	m.take("places", "Unchanged")
	m.Honua(0, "", "status", "--exit-code")
}
