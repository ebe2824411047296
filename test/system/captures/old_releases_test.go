//go:build system && oldreleases

package captures

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestCaptureOf070GainsItsOwnCoordinates(t *testing.T) {
	t.Parallel()
	crs := nationalCRS{code: 27200, lon: 174.8, lat: -41.2}
	m := newScenario(t, harness.Options{Nodes: 1})
	m.createPoints("places", crs)
	m.sources(`"gis"`, `{"approval": "always"}`)
	m.defineAll(map[string]string{"places": "table: places, geometryType: Point, srid: 27200"})
	node := m.Nodes[0]
	node.Use(released.Binary(t, released.Seventh))
	m.Start()
	inWGS84 := m.positions(production, "places", "/items?limit=100")

	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	m.Leader()
	m.take("places", "Unchanged")
	if storage, listed := m.storageCRS("places", crs.code); listed || !strings.HasSuffix(storage, "CRS84") {
		t.Errorf("the layer advertises a CRS that it cannot deliver: its storageCrs is %s", storage)
	}

	m.Honua(0, "", "cluster", "finish-upgrade")
	m.take("places", "Published")
	if storage, _ := m.storageCRS("places", crs.code); storage != epsg+"27200" {
		t.Errorf("the storageCrs is %s", storage)
	}
	m.wantPositions("places", "/items?limit=100&crs="+epsg+"27200", m.storedPositions("places", crs))
	m.wantPositions("places", "/items?limit=100", inWGS84)
	m.take("places", "Unchanged")
}

// No upgrade stops a nightly load, and no setting of 0.7.0 lets more through afterwards.
func TestLimitsBeginWithTheFirstDeploymentAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	layers := map[string]string{"plain": "", "stamped": "", "replaced": ", expectedChanges: [most-replaced]", "shrinks": ", expectedChanges: [count-dropped]"}
	for name, more := range layers {
		m.SQL(fmt.Sprintf("CALL fill('%[1]s', 100); ALTER TABLE %[1]s ADD loaded date DEFAULT '2026-01-01'", name))
		m.Define(name, "gis:"+name, "properties: [{name: name, type: string}, {name: loaded, type: date}]"+more)
	}
	node := m.Nodes[0]
	node.Use(released.Binary(t, released.Seventh))
	m.Start()
	m.SQL("CALL fill('plain', 150); UPDATE stamped SET loaded = loaded + 1")
	m.Honua(0, "", "capture", "take", "-e", production, "--exit-code")
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	m.Leader()
	m.Honua(0, "", "cluster", "finish-upgrade")

	m.take("plain", "Unchanged")
	m.SQL("CALL fill('shrinks', 200)")
	m.Honua(0, "gains 100; the limit is 20 %. Such a capture needs approval", "capture", "show", m.take("shrinks", "Published").ID)
	heldAsBefore := func() {
		m.SQL("DELETE FROM replaced WHERE id > 94; DELETE FROM shrinks WHERE id > 90")
		m.take("replaced", "AwaitingApproval")
		m.take("shrinks", "AwaitingApproval") // by the policy's rule
	}
	heldAsBefore()

	m.Repo.Write("environments/production/appsettings.json", `{"Ogc": {"DefaultLimit": 20}}`)
	commit := m.Repo.Commit("Shorten the pages")
	m.AwaitDeployed(commit)
	id := m.AwaitSettled(production).GetActiveDeploymentId()
	m.Honua(0, "The last capture of plain, replaced would have waited", "deployment", "plan", "-e", production, "--id", id)
	heldAsBefore()
	m.take("stamped", "Published") // once, to record its definition
	m.SQL("CALL fill('plain', 200)")
	m.wantReason("plain", "gains 50; the limit is 20 %")
}

// I27.
func TestDecisionsOfEarlierReleasesKeepTheirEffect(t *testing.T) {
	t.Parallel()
	for name, commit := range map[string]string{"0.7.0": released.Seventh, "0.8.0": released.Eighth} {
		t.Run(name, func(t *testing.T) {
			m := newScenario(t, harness.Options{Nodes: 1})
			m.SQL("CALL fill('removed', 110); CALL fill('undone', 100); CALL fill('nightly', 90); CREATE VIEW shown AS SELECT * FROM nightly")
			for _, layer := range []string{"removed", "undone", "shown"} {
				m.Define(layer, "gis:"+layer, named+", idColumn: id")
			}
			node := m.Nodes[0]
			node.Use(released.Binary(t, commit))
			m.Start()
			leaked := m.take("removed", "Unchanged")
			m.SQL("UPDATE removed SET name = 'corrected' WHERE id = 1; CALL fill('undone', 101)")
			m.take("removed", "Published")
			m.Honua(0, "", "data", "remove", leaked.SHA256, "--reason", "a request")
			m.take("undone", "Published")
			m.Honua(0, "", "capture", "rollback", "undone", "-e", production, "--reason", "a bad load")
			m.Define("undone", "gis:undone", named+", idColumn: id, enabled: false")
			m.Deploy("Take a layer offline")
			node.Stop()
			node.Use(harness.Binary(t))
			node.Start()
			m.Leader()
			m.Honua(0, "", "cluster", "finish-upgrade")

			m.SQL("CALL fill('nightly', 91); UPDATE removed SET name = 'place 2 again' WHERE id = 2")
			m.take("shown", "Published")
			m.Honua(0, "after_removal", "capture", "show", m.take("removed", "AwaitingApproval").ID)
			m.Define("undone", "gis:undone", named+", idColumn: id")
			m.Repo.Commit("Enable the layer")
			m.Honua(0, "its capture of table gis:undone awaits approval", "environment", "sync", production)
		})
	}
}
