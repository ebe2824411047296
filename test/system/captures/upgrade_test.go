//go:build system

package captures

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/harness"
)

func TestStatusSaysThatACaptureKeyIsNotInEffect(t *testing.T) {
	t.Parallel()
	m := newTeam(t, harness.Options{Nodes: 1})
	m.sql("CALL fill('places', 100)")
	m.sources(`"gis"`, `{"every": "1h"}`)
	m.define("places", "gis:places", named)
	node := m.Nodes[0]
	node.Use(released.Binary(t, released.Sixth))
	m.start()
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	m.Leader()
	m.honua(0, "", "cluster", "finish-upgrade")
	m.honua(2, "the tables of gis are served live", "status", "--exit-code")

	m.define("places", "gis:places", named+", description: Captured")
	m.deploy("Change anything")
	m.take("places", "Unchanged")
	m.honua(0, "", "status", "--exit-code")
}
