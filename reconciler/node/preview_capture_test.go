package node

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I27: a preview must not show rows that the layers would not get from the capture.
func TestCaptureThatServesNoLayerHasNoPreview(t *testing.T) {
	l := newLab(t)
	n := l.open()
	l.lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
		NodeId: "n1", Incarnation: l.store.State().Node("n1").Incarnation, Available: true, Format: format.Captures,
	}}})
	l.lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: format.Captures}}})
	l.dialect = format.DialectCaptures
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
		if built != nil || !errors.Is(err, ErrNoPreview) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", table, err, want)
		}
	}
}
