package leader

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Before dialects.LocalTimes, a time without a zone was served as UTC.
const (
	localTime = "2026-05-01T08:30:00"
	utcTime   = localTime + "Z"
)

// concertCommit returns a commit with one concert. layerKeys are further keys of its layer, each followed by a comma.
func concertCommit(sha, begins, layerKeys string) *gitsync.Result {
	data := fmt.Appendf(nil, `{"type":"FeatureCollection","features":[
		{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[139.7,35.7]},"properties":{"begins":%q}}]}`, begins)
	metadata := `{"services": [{"id": "s", "title": "S", "layers": [{` + layerKeys + `"id": "concerts", "title": "Concerts",
		"datasource": "concerts", "geometryType": "Point", "srid": 4326, "properties": [{"name": "begins", "type": "datetime"}]}]}]}`
	return &gitsync.Result{Commit: gitsync.CommitInfo{SHA: sha}, Files: []gitsync.File{
		{Path: "environments/prod/data/concerts.geojson", Content: data, SHA256: versioncodec.Digest(data), Size: int64(len(data))},
		{Path: "environments/prod/datasources.json", Content: []byte(`{"datasources": [{"id": "concerts", "type": "GeoJSON", "path": "data/concerts.geojson"}]}`)},
		{Path: "environments/prod/metadata.json", Content: []byte(metadata)},
	}}
}

// dialectRig is a cluster whose policy needs no approval, and whose format is still that of its active version.
type dialectRig struct {
	*rig
	watcher       *BranchWatcher
	dialectChecks *dialectChecks
}

func newDialectRig(t *testing.T, dialect model.Dialect, deployed *gitsync.Result) *dialectRig {
	r := &dialectRig{rig: newRigIn(t, uint32(dialect)), dialectChecks: &dialectChecks{}}
	if err := spill(r.blobs, deployed); err != nil {
		t.Fatal(err)
	}
	files := newCommitFiles(deployed, nil)
	stored := files.storedVersion(files.parse(dialect, "prod"), dialect, nil)
	c := r.candidate(deployed.Commit.SHA, "")
	c.encode(stored)
	c.Data = stored.Data
	r.holdData(c)
	r.activate(c)
	r.lead()
	return r
}

// lead replaces the watcher, as a new term does.
func (r *dialectRig) lead() {
	r.watcher = r.newWatcher()
	r.watcher.dialectChecks = r.dialectChecks
	r.watcher.Compare = func(before, after *model.Model, open func(string) io.WriterTo) []plans.LayerData {
		return new(compare.Comparer).Models(r.t.Context(), before, after, open)
	}
}

// holdData lets the voters hold a candidate's data files.
func (r *dialectRig) holdData(c *Candidate) {
	r.in.Candidates["prod"] = c
	for _, proposal := range r.decide().Proposals {
		if reservation := proposal.Payload.GetReserveData(); reservation != nil {
			r.apply(proposal.Payload)
			r.replicate(reservation)
		}
	}
	delete(r.in.Candidates, "prod")
}

// checkDialects does what the control loop does in the background.
func (r *dialectRig) checkDialects() *pb.OldReading {
	state := r.store.State()
	result := r.dialectChecks.compare(nil, state, r.env(), func(before, after *model.Model) []plans.LayerData {
		return r.watcher.Compare(before, after, r.watcher.storedData(state))
	})
	r.dialectChecks.remember(result)
	return result
}

// record records a candidate, and returns its deployment.
func (r *dialectRig) record(c *Candidate) *fsm.Deployment {
	r.holdData(c)
	r.upload(c)
	create := c.command(r.env().Sequence, r.in.Now)
	create.Voters = r.in.Voters
	id := r.apply(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: create}}).DeploymentID
	return r.store.State().Deployment(id)
}

func TestUpgradeDeploysNothingIfReadersGetTheSame(t *testing.T) {
	head := concertCommit("c1", utcTime, "")
	r := newDialectRig(t, dialects.LocalTimes-1, head)
	if len(r.dialectChecks.unconfirmed(r.store.State())) != 1 {
		t.Error("a version counts as compared before it is")
	}
	if result := r.checkDialects(); mayDiffer(result) {
		t.Fatalf("the readings differ: %v", result)
	}
	r.raise(format.Newest)
	if c := find(t, r.watcher, r.rig, head, 1); c.Digest != r.env().Active.Digest {
		t.Error("the same files get another digest")
	}
	if d := r.record(find(t, r.watcher, r.rig, concertCommit("c2", utcTime, `"description": "Live",`), 1)); d.State != fsm.Pending {
		t.Errorf("the next commit is %s for %q", d.State, d.ApprovalReasons)
	}
}

// I5, I12: the new reading is a deployment of the same commit, which a person has to approve.
func TestOldReadingIsReplacedOnlyWithAnApproval(t *testing.T) {
	head := concertCommit("c1", localTime, "")
	r := newDialectRig(t, dialects.LocalTimes-1, head)
	active := r.env().Active.Digest
	differences := r.checkDialects().GetDifferences()
	if len(differences) != 1 || differences[0].GetSubject() != "Layer concerts" || !strings.Contains(differences[0].GetMessage(), "begins") {
		t.Fatalf("the differences are %v", differences)
	}
	if c := find(t, r.watcher, r.rig, head, 1); c.Digest != active {
		t.Fatal("the files get another digest while the upgrade can be undone")
	}

	r.raise(format.Newest)
	c := find(t, r.watcher, r.rig, head, 1)
	d := r.record(c)
	if d.State != fsm.AwaitingApproval || !slices.Equal(d.ApprovalReasons, []string{fsm.ReasonNewReading}) {
		t.Fatalf("the deployment is %s for %q", d.State, d.ApprovalReasons)
	}
	if len(c.plan.Modified) != 1 || c.plan.Modified[0].Data.Changed != 1 || !strings.Contains(c.plan.Warnings[0], "Layer concerts") {
		t.Errorf("the plan is %+v", c.plan)
	}
	if r.env().Active.Digest != active {
		t.Error("the active version was replaced")
	}
	find(t, r.watcher, r.rig, head, 0) // the next poll reads nothing

	r.apply(&pb.Payload{Command: &pb.Payload_Reject{Reject: &pb.RejectCommand{DeploymentId: d.ID, Reason: "the times are UTC"}}})
	r.lead()
	if c := find(t, r.watcher, r.rig, head, 1); !c.settled(r.store.State(), r.env()) {
		t.Error("the next leader proposes the rejected reading again")
	}
}

// The commit comes before the background comparison has a result.
func TestCommitThatCarriesANewReadingNeedsApproval(t *testing.T) {
	r := newDialectRig(t, dialects.LocalTimes-1, concertCommit("c1", localTime, ""))
	r.raise(format.Newest)
	d := r.record(find(t, r.watcher, r.rig, concertCommit("c2", localTime, `"description": "Live",`), 1))
	if !slices.Equal(d.ApprovalReasons, []string{fsm.ReasonNewReading}) {
		t.Fatalf("the deployment is %s for %q", d.State, d.ApprovalReasons)
	}
	replanned, err := r.watcher.replan(r.store.State(), r.env(), d, func(gitsync.Request) (*gitsync.Result, error) {
		return nil, errors.New("the repository is not needed")
	})
	if err != nil || !replanned.GetNewReading() {
		t.Errorf("a new plan has a new reading: %t, %v", replanned.GetNewReading(), err)
	}
}

func TestVersionOnHoldStaysOnHoldAfterTheUpgrade(t *testing.T) {
	r := newDialectRig(t, dialects.LocalTimes-1, concertCommit("c1", localTime, ""))
	head := concertCommit("c2", localTime, `"description": "Wrong",`)
	d := r.record(find(t, r.watcher, r.rig, head, 1))
	r.apply(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: d.ID, Reason: "wrong"}}})
	r.checkDialects()
	r.raise(format.Newest)
	if c := find(t, r.watcher, r.rig, head, 1); c.Digest != d.Digest || !c.settled(r.store.State(), r.env()) {
		t.Error("the cancelled files are proposed again")
	}
}

func TestRefusedReadingKeepsTheActiveVersion(t *testing.T) {
	head := concertCommit("c1", utcTime, `"minZoom": "auto",`)
	r := newDialectRig(t, dialects.ZoomRange-1, head)
	differences := r.checkDialects().GetDifferences()
	if len(differences) != 1 || !differences[0].GetRefused() || !strings.Contains(differences[0].GetMessage(), "minZoom") {
		t.Fatalf("the differences are %v", differences)
	}
	r.raise(format.Newest)
	if c := find(t, r.watcher, r.rig, head, 1); c.Digest != r.env().Active.Digest {
		t.Errorf("the files get another digest, and the problems %q", c.Problems)
	}
}

// Before dialects.Captures, capture was an unknown key, so the tables were served live.
func TestIgnoredCaptureKeyIsAnOldReading(t *testing.T) {
	const metadata = `{"services": [{"id": "s", "title": "S", "layers": [{"id": "roads", "title": "Roads", "datasource": "gis",
		"table": "roads", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326}]}]}`
	const sources = `{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": "Host=db", "capture": {"every": "1h"}}]}`
	r := newDialectRig(t, dialects.Captures-1, &gitsync.Result{Commit: gitsync.CommitInfo{SHA: "c1"}, Files: []gitsync.File{
		{Path: "environments/prod/datasources.json", Content: []byte(sources)},
		{Path: "environments/prod/metadata.json", Content: []byte(metadata)},
	}})
	result := r.checkDialects()
	namesCapture := func(d *pb.ReadingDifference) bool { return strings.Contains(d.GetMessage(), "capture") }
	if !slices.ContainsFunc(result.GetDifferences(), namesCapture) {
		t.Errorf("the result is %v", result)
	}
}

func TestUncomparedReadingCountsAsADifference(t *testing.T) {
	r := newDialectRig(t, dialects.LocalTimes-1, concertCommit("c1", utcTime, ""))
	r.raise(format.Newest)
	working := r.watcher.Compare
	r.watcher.Compare = func(before, after *model.Model, open func(string) io.WriterTo) []plans.LayerData {
		layers := working(before, after, open)
		layers[0].Failure = "the comparison took longer than 5m0s"
		return layers
	}
	if result := r.checkDialects(); result.GetError() == "" || len(r.dialectChecks.unconfirmed(r.store.State())) != 1 {
		t.Fatalf("the result is %v", result)
	}
	if c := find(t, r.watcher, r.rig, concertCommit("c2", utcTime, `"description": "Live",`), 1); !c.newReading {
		t.Error("the next commit needs no approval")
	}
	r.watcher.Compare = working
	if result := r.checkDialects(); mayDiffer(result) {
		t.Errorf("the next attempt has the result %v", result)
	}
}

func TestUpgradeWithOldReadingsWaitsForAnOperator(t *testing.T) {
	r := newRigIn(t, format.Floor)
	r.in.Format = format.Floor + 1
	for _, id := range r.in.Voters {
		r.says(id, format.Floor+1)
	}
	r.in.OldReadings = true
	r.decides("wake 2000")
	r.in.OldReadings = false
	r.decides("propose format RaiseFormat", "wake 2000")
}

// A version without data files is stored in the earliest dialect that reads it, so each of its deployments is compared.
func TestEqualReadingsAreNotComparedLayerByLayer(t *testing.T) {
	head := concertCommit("c1", utcTime, "")
	head.Files = head.Files[1:]
	head.Files[0].Content = []byte(`{"datasources": [{"id": "concerts", "type": "GeoJSON", "connectionString": "concerts.geojson"}]}`)
	r := newDialectRig(t, dialects.Newest-1, head)
	r.watcher.Compare = func(_, _ *model.Model, _ func(string) io.WriterTo) []plans.LayerData {
		t.Error("equal models are compared")
		return nil
	}
	if result := r.checkDialects(); mayDiffer(result) {
		t.Errorf("the readings differ: %v", result)
	}
}
