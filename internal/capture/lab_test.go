package capture

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	environment = "development"
	tableName   = "db:homes"
)

// version is a configuration with one layer. The zero value shows all columns and rows of the table homes to everybody.
type version struct {
	connection, table string
	// columns are the listed properties, separated by spaces.
	columns string
	// more are further members of the layer, and capture is the key of the data source, in YAML.
	more, capture string
	// `limited` makes the version follow the configuration rules of 0.8.0, which introduced change limits, instead of
	// those of 0.7.0.
	limited bool
}

func (v version) dialect() model.Dialect {
	if v.limited {
		return dialects.ChangeLimits
	}
	return dialects.Captures
}

func (v version) files() []parser.File {
	var properties []string
	for name := range strings.FieldsSeq(v.columns) {
		properties = append(properties, "{name: "+name+", type: string}")
	}
	source := fmt.Sprintf("{id: db, type: PostgreSQL, connectionString: %q, capture: %s}",
		cmp.Or(v.connection, "Host=db;Database=gis"), cmp.Or(v.capture, "{}"))
	layer := fmt.Sprintf("{id: homes, title: Homes, datasource: db, table: %s, geometryColumn: geom, geometryType: Point, "+
		"srid: 4326, properties: [%s], %s}", cmp.Or(v.table, "homes"), strings.Join(properties, ", "), v.more)
	return []parser.File{
		{Path: "environments/development/datasources.yaml", Content: []byte("datasources: [" + source + "]")},
		{Path: "environments/development/metadata.yaml", Content: []byte("services: [{id: s, title: S, layers: [" + layer + "]}]")},
	}
}

// tableOf returns the captured table of a version.
func tableOf(t *testing.T, v version) *Table {
	t.Helper()
	parsed := parser.ParseWith(v.dialect(), environment, v.files(), nil)
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return tablesOf(parsed.Model, func(*model.Layer) *model.Capture { return nil })[0]
}

// headerFor returns the header that a read for a table writes. The database has the columns name, status and phone.
func headerFor(table *Table) capturefile.Header {
	view := capturefile.ViewOf(table.Layers[0])
	header := capturefile.Header{Key: "id", All: len(view.Properties) == 0, Columns: []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID},
		{Name: "geom", Type: capturefile.TypeGeometry, LayerSRID: 4326, SRID: 4326},
	}}
	names := view.Unlisted
	for _, p := range view.Properties {
		names = append(names, p.Name)
	}
	if header.All {
		names = []string{"name", "status", "phone"}
	}
	for _, name := range names {
		header.Columns = append(header.Columns, capturefile.Column{Name: name, Type: "string", Natural: true})
	}
	return header
}

// lab is a state machine with one node, whose leader the test plays.
type lab struct {
	*admintest.Node

	t *testing.T
	// serial numbers the commits and the files.
	serial int
}

func newLab(t *testing.T) *lab { return &lab{Node: admintest.New(t), t: t} }

func (l *lab) state() *fsm.State     { return l.Store().State() }
func (l *lab) env() *fsm.Environment { return l.Environment(environment) }
func (l *lab) published() string     { return l.state().CapturedTable(environment, tableName).Published() }

func (l *lab) must(choice Choice, err error) Choice {
	l.t.Helper()
	if err != nil {
		l.t.Fatal(err)
	}
	return choice
}

// commit creates a deployment that needs no approval.
func (l *lab) commit(v version) *fsm.Deployment {
	l.t.Helper()
	encoded, digest, err := planning.EncodeVersion(planning.StoredVersion{Dialect: v.dialect(), Files: v.files()})
	if err != nil {
		l.t.Fatal(err)
	}
	l.serial++
	l.Lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	created := l.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: environment, ExpectedSequence: l.env().Sequence, IdStem: environment + "-20261121-143022",
		Commit: fmt.Sprintf("%040d", l.serial), Digest: digest, Branch: "main", Risk: pb.RiskValue_RISK_VALUE_LOW,
	}}})
	return l.state().Deployment(created.DeploymentID)
}

func (l *lab) fence() *pb.CaptureFence {
	record := cmp.Or(l.state().CapturedTable(environment, tableName), &fsm.CapturedTable{})
	return &pb.CaptureFence{Environment: environment, Table: tableName, Sequence: record.Sequence, Activation: l.env().LastActivation}
}

// read records new rows for a deployment, or for the active version if owner is empty. It returns the id of the capture.
func (l *lab) read(table *Table, owner string, risk fsm.Risk) string {
	l.t.Helper()
	comparison := &pb.CaptureComparison{Risk: uint32(risk), Effect: pb.CaptureEffect_CAPTURE_EFFECT_CHANGED}
	if owner != "" && risk == fsm.Low {
		comparison.Effect = pb.CaptureEffect_CAPTURE_EFFECT_FIRST
	}
	return l.readWith(table, owner, comparison)
}

func (l *lab) readWith(table *Table, owner string, comparison *pb.CaptureComparison) string {
	l.t.Helper()
	l.serial++
	hash := fmt.Sprintf("%064d", l.serial)
	files := []versioncodec.Reference{{SHA256: hash, Size: 1, Path: "capture"}}
	l.Lead(fsm.ReserveData(fsm.CaptureReservation(environment, tableName), hash, "capture", files)[0])
	l.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
		NodeId: "n1", Incarnation: "i1", Index: l.state().Index(), Held: []string{hash},
	}}})
	return l.Lead(&pb.Payload{Command: &pb.Payload_CreateCapture{CreateCapture: &pb.CreateCapture{
		Fence: l.fence(), DeploymentId: owner, Sha256: hash, Size: 1, Voters: []string{"n1"},
		Scope: table.Scope(Read{Header: headerFor(table)}), Comparison: comparison,
	}}}).CaptureID()
}

// publish publishes a waiting capture, and returns its id.
func (l *lab) publish(id string) string {
	l.t.Helper()
	l.Lead(&pb.Payload{Command: &pb.Payload_RecordCaptureImports{RecordCaptureImports: &pb.RecordCaptureImports{
		NodeId: "n1", Incarnation: "i1", CaptureIds: []string{id},
	}}})
	return l.Lead(&pb.Payload{Command: &pb.Payload_PublishCapture{PublishCapture: &pb.PublishCapture{
		Fence: l.fence(), Voters: []string{"n1"},
	}}}).CaptureID()
}

// load publishes new rows of the active version's table, and returns the id of their capture.
func (l *lab) load() string {
	l.t.Helper()
	tables, err := Active(nil, l.state(), l.env())
	if err != nil {
		l.t.Fatal(err)
	}
	return l.publish(l.read(tables[0], "", fsm.Low))
}

// rollBackRows publishes the rows of an earlier capture again, and returns the id of the new capture.
func (l *lab) rollBackRows(to string) string {
	l.t.Helper()
	return l.publish(l.Call(&pb.Payload{Command: &pb.Payload_RollbackCapture{RollbackCapture: &pb.RollbackCaptureCommand{
		Environment: environment, Table: tableName, ToId: to, Reason: "wrong",
	}}}).CaptureID())
}

// deploy activates a version, with a capture of its own if it needs one.
func (l *lab) deploy(v version) *fsm.Deployment {
	l.t.Helper()
	d := l.commit(v)
	for _, table := range l.must(ForDeployment(nil, l.state(), d)).Missing() {
		l.read(table, d.ID, fsm.Low)
	}
	l.Stage(environment, d.ID)
	l.Lead(&pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
		Environment: environment, ExpectedSequence: l.env().Sequence, Operation: l.env().Operation.ID,
		Voters: []string{"n1"}, Captures: l.must(ForOperation(nil, l.state(), l.env())).Uses(),
	}}})
	l.Lead(&pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
		Environment: environment, ExpectedSequence: l.env().Sequence, Operation: l.env().Operation.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Accepted: true}},
	}}})
	return l.state().Deployment(d.ID)
}
