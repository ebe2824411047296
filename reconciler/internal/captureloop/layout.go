package captureloop

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// A cluster knows rows by the hash of their file, and that changes with the layout. So that a new layout changes no decision,
// a read also gets the hash that its rows have in version 1.

// version1Hash returns the value of capture.Read.Version1SHA256.
func (t *tenure) version1Hash(on *target, rows rowSet) (string, error) {
	if rows.Header.Version != capturefile.Version2 || !mayKnowVersion1(t.config.Store.State(), on, rows) {
		return "", nil
	}
	file, err := t.config.Files.Blobs().Open(rows.file.SHA256)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	if err := capturefile.Downgrade(file, sum); err != nil {
		return "", err
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}

// mayKnowVersion1 reports whether a state may have a decision about the same rows in version 1.
func mayKnowVersion1(state *fsm.State, on *target, rows rowSet) bool {
	published := on.record(state).Published()
	if capture.FileOf(state.Capture(published)).SHA256 == rows.file.SHA256 {
		return false
	}
	for c := range state.Captures(on.environment, on.Name) {
		decides := c.ID == published || c.State.Waiting() || c.State == fsm.CaptureRejected
		if decides && capture.ScopeOf(c).Header.Version != capturefile.Version2 { // a rejected one has lost its scope
			return true
		}
	}
	for f := range state.DataFiles() {
		if f.RemovedAtMs != 0 { // the state does not say of which table it was
			return true
		}
	}
	return false
}

// hasHash reports whether a file with a hash has these rows, in any layout.
func (rows rowSet) hasHash(hash string) bool {
	return hash == rows.file.SHA256 || (hash != "" && hash == rows.Version1SHA256)
}

// upgrades reports whether the rows are those of a capture in version 1, and show some layers the same features. c may be nil.
func (rows rowSet) upgrades(c *fsm.Capture, layers ...*model.Layer) bool {
	return c != nil && c.SHA256 == rows.Version1SHA256 && !slices.ContainsFunc(layers, rows.Header.FiltersByPadded)
}

// version1Obstacle returns the capture that has the same rows in version 1, and waits or was rejected. It may be nil.
func (t *tenure) version1Obstacle(state *fsm.State, m *pb.CreateCapture, rows rowSet) *fsm.Capture {
	if rows.Version1SHA256 == "" {
		return nil
	}
	downgraded := proto.CloneOf(m)
	downgraded.Sha256 = rows.Version1SHA256
	return state.CaptureObstacle(downgraded, t.config.Now().UnixMilli())
}

// noteMissingCoordinates warns of the layers whose own coordinates the rows lack. It reports whether the published capture has
// them, so that readers lose them.
func noteMissingCoordinates(plan *catalog.Plan, on *target, rows rowSet, published *fsm.Capture) (lost bool) {
	for _, layer := range on.Layers {
		if rows.Header.HasStorageGeometry(layer) {
			continue
		}
		plan.Warnings = append(plan.Warnings, fmt.Sprintf("layer %s: the capture lacks the table's own coordinates, so those in "+
			"EPSG:%d are converted from WGS 84, and can be off by metres", layer.ID, layer.SRID))
		before := capture.ScopeOf(published).Header
		lost = lost || before.HasStorageGeometry(layer)
	}
	return lost
}
