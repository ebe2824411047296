package captures

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Since 0.9.0, the cluster recognises equal captures by a digest of their rows (the content digest). For a capture that
// was rejected or removed under an earlier release, the cluster may have only the hash of the file. That hash depends on
// the compression, and on the version of the file format (the layout). To recognise the rows of such a capture, the
// leader also converts each newly read file to layout version 1, and hashes the result. Even if the hashes do not match,
// rejected rows are not published by mistake: after a rejection, any change to the table's rows waits for approval.

// digestRows sets rows.content and rows.Version1SHA256, the two hashes by which an earlier capture with the same rows is
// recognised.
func (t *tenure) digestRows(on *target, rows *rowSet) (err error) {
	state := t.config.Store.State()
	if rows.file.SHA256 != "" {
		rows.content, err = t.contentOf(state, on, rows.file.SHA256)
	}
	if err == nil {
		rows.Version1SHA256, err = t.version1Hash(on, *rows)
	}
	return err
}

// contentOf returns the digest of the rows in the local file with the given hash. Most table reads produce the same file
// as an earlier capture, so contentOf looks for a recorded digest before it opens the file.
func (t *tenure) contentOf(state *fsm.State, on *target, hash string) (string, error) {
	for c := range state.Captures(on.environment, on.Name) {
		if c.SHA256 == hash && c.Content != "" {
			return c.Content, nil
		}
	}
	return t.digestFile(hash)
}

func (t *tenure) digestFile(hash string) (string, error) {
	file, err := t.config.Files.Blobs().Open(hash)
	if err != nil {
		return "", err
	}
	defer file.Close()
	return capturefile.Digest(file)
}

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
		if decides && c.Content == "" && capture.ScopeOf(c).Header.Version != capturefile.Version2 { // a rejected one has lost its scope
			return true
		}
	}
	for f := range state.DataFiles() {
		if f.RemovedAtMs != 0 && f.RemovedRows == "" { // the state does not say of which table it was
			return true
		}
	}
	return false
}

// areThoseOf reports whether the capture c has the same rows as this rowSet, even if the two files differ in compression
// or in the version of the file format. c may be nil.
func (rows rowSet) areThoseOf(c *fsm.Capture) bool {
	if c == nil || c.SHA256 == "" {
		return false
	}
	return c.SHA256 == rows.file.SHA256 || c.SHA256 == rows.Version1SHA256 || (c.Content != "" && c.Content == rows.content)
}

// upgrades reports whether this rowSet can replace the capture c without any change for the clients of the given layers.
// Both must have the same rows, and each layer's filter must select the same rows from both files. A filter on a char(n)
// column can select different rows, because only version 2 of the file format marks such a column as padded with spaces.
// c may be nil.
func (rows rowSet) upgrades(c *fsm.Capture, layers ...*model.Layer) bool {
	if !rows.areThoseOf(c) {
		return false
	}
	earlier := capture.ScopeOf(c).Header
	return !slices.ContainsFunc(layers, func(layer *model.Layer) bool {
		return rows.Header.FiltersByPadded(layer) != earlier.FiltersByPadded(layer)
	})
}

// version1Obstacle returns the capture that has the same rows in version 1, and waits or was rejected. It may be nil.
func (t *tenure) version1Obstacle(state *fsm.State, m *pb.CreateCapture, rows rowSet) *fsm.Capture {
	if rows.Version1SHA256 == "" {
		return nil
	}
	downgraded := proto.CloneOf(m)
	downgraded.Sha256 = rows.Version1SHA256
	return state.CaptureObstacle(downgraded, t.config.ClusterTime().UnixMilli())
}

// noteMissingCoordinates warns of the layers whose own coordinates the rows lack. It reports whether the published capture has
// them, so that readers lose them.
func noteMissingCoordinates(plan *plans.Plan, on *target, rows rowSet, published *fsm.Capture) (lost bool) {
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
