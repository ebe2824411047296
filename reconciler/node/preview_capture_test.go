package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// I27: a preview must not show rows that the layers would not get from the capture.
func TestCaptureThatServesNoLayerHasNoPreview(t *testing.T) {
	l := newLab(t)
	n := l.open()
	owner := l.recordFiles(
		`{"datasources":[{"id":"db","type":"PostgreSQL","connectionString":"Host=db;Database=gis","capture":{}}]}`,
		`{"services":[{"id":"s","title":"s","layers":[
			{"id":"parcels","title":"Parcels","datasource":"db","table":"parcels","geometryColumn":"geom","geometryType":"Polygon","srid":4326}]}]}`)

	for table, want := range map[string]string{
		"db:roads":   "no layer reads the table of capture c1",
		"db:parcels": "capture c1 was read from another database",
	} {
		c := &fsm.Capture{
			ID: "c1", Environment: l.focus, Table: table, DeploymentID: owner, State: fsm.CaptureAwaitingApproval,
			Retained: true, Scope: []byte(`{"database":"another"}`),
		}
		built, err := n.previewCapture(t.Context(), l.store.State(), c)
		if built != nil || !errors.Is(err, errNoPreview) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", table, err, want)
		}
	}
}
