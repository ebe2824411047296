//go:build system

package captures

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestRoundedNumbersArePublishedAndLostZerosWait(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CALL fill('wells', 200); ALTER TABLE wells ADD depth float8 DEFAULT 38.8803, ADD zip text DEFAULT '01067'`)
	m.defineAll(map[string]string{"wells": "table: wells, geometryType: Point, srid: 4326"})
	m.Start()

	m.SQL("UPDATE wells SET depth = 38.880300000000005")
	m.take("wells", "Published")
	if body, _, err := items(t.Context(), m.Nodes[0], "wells"); !strings.Contains(body, "38.880300000000005") {
		t.Errorf("the rounded numbers are not served: %.300s, %v", body, err)
	}
	m.SQL("UPDATE wells SET zip = '1067' WHERE id <= 3")
	m.take("wells", "AwaitingApproval")
}
