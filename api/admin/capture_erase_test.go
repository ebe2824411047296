package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// databaseLayer describes the only layer of a test version. The zero value is the layer "owners", which captures the
// table "people" from the data source "db".
type databaseLayer struct {
	id, source, connection, table string
	live                          bool
}

func (l databaseLayer) version(environment string) planning.StoredVersion {
	settings := "{}"
	if l.live {
		settings = "null"
	}
	id := cmp.Or(l.source, "db")
	source := fmt.Sprintf("{id: %s, type: PostgreSQL, connectionString: %q, capture: %s}",
		id, cmp.Or(l.connection, "Host=db;Database=gis;Username=web"), settings)
	layer := fmt.Sprintf("{id: %s, title: T, datasource: %s, table: %s, geometryColumn: geom, geometryType: Point, srid: 4326}",
		cmp.Or(l.id, "owners"), id, cmp.Or(l.table, "people"))
	folder := "environments/" + environment
	return planning.StoredVersion{Dialect: dialects.Newest, Files: []parser.File{
		{Path: folder + "/datasources.yaml", Content: []byte("datasources: [" + source + "]")},
		{Path: folder + "/metadata.yaml", Content: []byte("services: [{id: s, title: S, layers: [" + layer + "]}]")},
	}}
}

// erasureAPI is an admin server for which the test proposes the leader's commands itself.
type erasureAPI struct {
	*api

	t *testing.T
}

func serveErasures(t *testing.T) erasureAPI {
	t.Helper()
	return erasureAPI{serve(t), t}
}

// deployLayer deploys and activates a version with the given layer. Unless the layer reads a live table, it also records
// a capture. The string rows stands in for the content of the capture's file.
func (a erasureAPI) deployLayer(environment string, layer databaseLayer, rows string) {
	a.t.Helper()
	encoded, digest, err := planning.EncodeVersion(layer.version(environment))
	if err != nil {
		a.t.Fatal(err)
	}
	a.node.Advance(time.Second)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	id := a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: environment, ExpectedSequence: a.node.Environment(environment).Sequence,
		IdStem: environment + "-20261121-143022", Commit: digest[:40], Digest: digest, Branch: "main",
	}}}).DeploymentID
	if a.state().Deployment(id).State == fsm.AwaitingApproval {
		a.node.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: id}}})
	}
	choose := func() capture.Choice {
		return must(capture.ForDeployment(nil, a.state(), a.state().Deployment(id)))(a.t)
	}
	for _, table := range choose().Missing() {
		a.read(environment, table, id, rows)
	}
	a.node.Stage(environment, id)
	env := a.node.Environment(environment)
	a.node.Lead(&pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
		Environment: environment, ExpectedSequence: env.Sequence, Operation: env.Operation.ID,
		Voters: []string{"n1"}, Captures: choose().Uses(),
	}}})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
		Environment: environment, ExpectedSequence: a.node.Environment(environment).Sequence, Operation: env.Operation.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Accepted: true}},
	}}})
}

// read simulates the leader reading `table`: it records a capture for the deployment whose id is `owner`, or for the
// active version if `owner` is empty.
func (a erasureAPI) read(environment string, table *capture.Table, owner, rows string) {
	a.t.Helper()
	hash := versioncodec.Digest([]byte(rows))
	files := []versioncodec.Reference{{SHA256: hash, Size: 1, Path: "capture"}}
	a.node.Lead(fsm.ReserveData(fsm.CaptureReservation(environment, table.Name), hash, "capture", files)[0])
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
		NodeId: "n1", Incarnation: "i1", Index: a.state().Index(), Held: []string{hash},
	}}})
	record := cmp.Or(a.state().CapturedTable(environment, table.Name), &fsm.CapturedTable{})
	header := capturefile.Header{Key: "id", All: true, Columns: []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID},
		{Name: "geom", Type: capturefile.TypeGeometry, LayerSRID: 4326, SRID: 4326},
	}}
	m := &pb.CreateCapture{
		Fence: &pb.CaptureFence{
			Environment: environment, Table: table.Name, Sequence: record.Sequence,
			Activation: a.node.Environment(environment).LastActivation,
		},
		DeploymentId: owner, Sha256: hash, Size: 1, Voters: []string{"n1"}, Ordinal: a.state().Meta().Ordinal,
		Scope: table.Scope(capture.Read{Header: header}), Comparison: &pb.CaptureComparison{Risk: uint32(fsm.Low)},
	}
	name := table.Layers[0].Table
	tables := append(strings.Split(name, "_and_"), name) // in these tests, a view's name lists its base tables, as in people_and_roads
	for i := range tables {
		tables[i] = "public." + strings.TrimPrefix(tables[i], "public.")
	}
	_, database, _ := strings.Cut(table.Source.ConnectionString, "Database=")
	database, _, _ = strings.Cut(database, ";")
	m.Identity, m.Relation = table.Identify(capturefile.Source{Database: database, Relation: tables[len(tables)-1], BaseTables: tables})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateCapture{CreateCapture: m}})
}

func eraseRequest(layer string) *pb.EraseCapturesRequest {
	return &pb.EraseCapturesRequest{Environment: "development", Layer: layer, Reason: "a request", AllEnvironments: true}
}

func (a erasureAPI) erase(request *pb.EraseCapturesRequest) (*pb.EraseCapturesResponse, error) {
	return pb.NewErasureServiceClient(a.conn).EraseCaptures(a.t.Context(), request)
}

// erasedTables returns "ENVIRONMENT TABLE" for each table in `response`, followed by " reading" if the table is being
// captured again.
func erasedTables(response *pb.EraseCapturesResponse) (tables []string) {
	for _, t := range response.GetTables() {
		text := t.GetEnvironment() + " " + t.GetName()
		if t.GetReading() {
			text += " reading"
		}
		tables = append(tables, text)
	}
	return tables
}

// I30.
func TestErasureCoversItsTableInOtherEnvironments(t *testing.T) {
	const (
		staff   = "Host=db;Database=gis;Username=staff"
		archive = "Host=db;Database=archive;Username=web"
	)
	for name, test := range map[string]struct {
		production  databaseLayer
		wantCovered string
		// wantNamed means that the response lists production in OtherEnvironments, because production has its own layer
		// "owners" whose captures are not erased.
		wantNamed bool
	}{
		"the same table":    {wantCovered: "db:people"},
		"another layer id":  {production: databaseLayer{id: "residents"}, wantCovered: "db:people"},
		"another source id": {production: databaseLayer{source: "gis"}, wantCovered: "gis:people"},
		"another role":      {production: databaseLayer{connection: staff}, wantCovered: "db:people"},
		"another spelling":  {production: databaseLayer{table: "public.people"}, wantCovered: "db:public.people"},

		"another database":            {production: databaseLayer{connection: archive}, wantNamed: true},
		"an unrelated layer":          {production: databaseLayer{id: "roads", connection: archive}},
		"another table of a database": {production: databaseLayer{table: "roads"}, wantNamed: true},
	} {
		t.Run(name, func(t *testing.T) {
			a := serveErasures(t)
			a.deployLayer("development", databaseLayer{}, "rows")
			a.deployLayer("production", test.production, "other rows")
			want := []string{"development db:people reading"}
			if test.wantCovered != "" {
				want = append(want, "production "+test.wantCovered+" reading")
			}
			response := must(a.erase(eraseRequest("owners")))(t)
			if got := erasedTables(response); !slices.Equal(got, want) {
				t.Errorf("the erasure covers %q, want %q", got, want)
			}
			if named := strings.Join(response.GetOtherEnvironments(), " "); (named == "production") != test.wantNamed {
				t.Errorf("the answer names the environments %q", named)
			}
			if served := erasedCaptures(a.state()); len(served) != len(want) {
				t.Errorf("%d erased captures are served, want %d", len(served), len(want))
			}
		})
	}
}

// I30. The test erases a layer in development. Production reads the table db:people too, but connects as a different
// database user. Its captures of that table must also be erased, because both environments connect to the same database.
func TestErasureFindsThePresentAndFormerTablesOfALayer(t *testing.T) {
	const inProduction = "production db:people reading"
	for name, test := range map[string]struct {
		versions []databaseLayer
		erase    string
		want     []string
	}{
		"its id in capitals":    {[]databaseLayer{{}}, "OWNERS", []string{"development db:people reading", inProduction}},
		"the name of its table": {[]databaseLayer{{}}, "db:people", []string{"development db:people reading", inProduction}},
		"a live layer":          {[]databaseLayer{{live: true}}, "owners", []string{inProduction}},
		"it is live by now":     {[]databaseLayer{{}, {live: true}}, "owners", []string{"development db:people", inProduction}},
		"it read another table": {
			[]databaseLayer{{table: "tenants"}, {}}, "owners",
			[]string{"development db:people reading", "development db:tenants", inProduction},
		},
		"the name of a former table": {[]databaseLayer{{table: "tenants"}, {}}, "db:tenants", []string{"development db:tenants"}},
	} {
		t.Run(name, func(t *testing.T) {
			a := serveErasures(t)
			a.deployLayer("production", databaseLayer{connection: "Host=db;Database=gis;Username=staff"}, "other rows")
			for i, layer := range test.versions {
				a.deployLayer("development", layer, fmt.Sprint("rows ", i))
			}
			if got := erasedTables(must(a.erase(eraseRequest(test.erase)))(t)); !slices.Equal(got, test.want) {
				t.Errorf("the erasure covers %q, want %q", got, test.want)
			}
		})
	}
}

func TestErasureDeletesNoCaptureOfAnotherEnvironmentByDefault(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	a.deployLayer("production", databaseLayer{}, "other rows")
	request := eraseRequest("owners")
	request.AllEnvironments = false
	_, err := a.erase(request)
	if err == nil || !strings.Contains(err.Error(), "production") || len(erasedCaptures(a.state())) > 0 {
		t.Errorf("got %v, and %d erased captures", err, len(erasedCaptures(a.state())))
	}
}

func TestErasureRecordsEvidenceForItsRepetition(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	request := eraseRequest("owners")
	request.RequestId = "ticket-17"
	must(a.erase(request))(t)
	must(a.erase(request))(t)
	if evidence := a.state().CapturedTable("development", "db:people").Evidence; len(evidence) != 1 {
		t.Errorf("the state has the evidence %+v, want one entry", evidence)
	}
}

func TestDryRunOfAnErasureListsEachFileOnceAndErasesNothing(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	table := must(capture.Active(nil, a.state(), a.node.Environment("development")))(t)[0]
	a.read("development", table, "", "more rows")
	a.read("development", table, "", "rows")
	index := a.state().Index()
	request := eraseRequest("owners")
	request.DryRun = true
	response := must(a.erase(request))(t)
	want := []string{versioncodec.Digest([]byte("rows")), versioncodec.Digest([]byte("more rows"))}
	if tables := response.GetTables(); len(tables) != 1 || !slices.Equal(tables[0].GetFiles(), want) {
		t.Errorf("the answer lists %v, want the files %q", tables, want)
	}
	if a.state().Index() != index || len(erasedCaptures(a.state())) > 0 {
		t.Error("the dry run has changed the state")
	}
}

func TestErasureReturnsTheNumberOfItsReadRequest(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	response := must(a.erase(eraseRequest("owners")))(t)
	if want := a.state().Index(); response.GetRequest() != want || response.GetAppliedIndex() != want {
		t.Errorf("the answer has the request %d at index %d, want %d", response.GetRequest(), response.GetAppliedIndex(), want)
	}
}

// I3, I16.
func TestRepeatedErasureIsAuditedOnce(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	next := a.state().Meta().AuditSequence + 1
	request := eraseRequest("owners")
	request.RequestId = "ticket-17"
	request.Actor = "ada"
	must(a.erase(request))(t)
	must(a.erase(request))(t)
	records := slices.Collect(a.state().Audit(next))
	if len(records) != 1 {
		t.Fatalf("there are %d new audit records", len(records))
	}
	if r := records[0]; r.Action != "capture.erase" || r.Object != "owners" || r.Actor != "ada" || r.Reason != "a request" {
		t.Errorf("the record is %+v", r)
	}
}

func TestErasureRefusesInvalidRequests(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	for field, spoil := range map[string]func(*pb.EraseCapturesRequest){
		"request_id":  func(r *pb.EraseCapturesRequest) { r.RequestId = "two\nlines" },
		"environment": func(r *pb.EraseCapturesRequest) { r.Environment = "" },
		"layer":       func(r *pb.EraseCapturesRequest) { r.Layer = "" },
		"actor":       func(r *pb.EraseCapturesRequest) { r.Actor = "two\nlines" },
		"reason":      func(r *pb.EraseCapturesRequest) { r.Reason = "" },
	} {
		request := eraseRequest("owners")
		spoil(request)
		_, err := a.erase(request)
		if got := clientErrorOf(t, err); got.code != codes.InvalidArgument || !slices.Equal(got.fields, []string{field}) {
			t.Errorf("with a wrong %s: %+v", field, got)
		}
	}
}

func TestErasureNeedsADatabaseLayer(t *testing.T) {
	a := serveErasures(t)
	request := eraseRequest("roads")
	request.DryRun = true // so that the refusal must come from the API, not from the state machine
	_, err := a.erase(request)
	wantCode(t, err, codes.NotFound, "NOT_CAPTURED")

	a.deploy(a.commit(t, strings.Repeat("01", 20), files("Roads", "a.geojson")))
	_, err = a.erase(request)
	wantCode(t, err, codes.NotFound, "NOT_CAPTURED")

	request.Environment = "staging"
	_, err = a.erase(request)
	wantCode(t, err, codes.NotFound, "UNKNOWN_ENVIRONMENT")
}

// I30. Production's view people_and_roads reads the erased table people, so the view's captures are erased too.
// Production also retains a capture of roads, the view's other base table. That capture is erased only if allTables is
// set.
func TestErasureCoversSharedBaseTablesAndNamesTheOthers(t *testing.T) {
	for name, test := range map[string]struct {
		allTables           bool
		covered, notCovered []string
	}{
		"sharing is not transitive": {
			covered: []string{"development db:people reading", "production db:people_and_roads reading"}, notCovered: []string{"production db:roads"},
		},
		"all tables": {
			allTables: true, covered: []string{"development db:people reading", "production db:people_and_roads reading", "production db:roads"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			a := serveErasures(t)
			a.deployLayer("development", databaseLayer{}, "rows")
			a.deployLayer("production", databaseLayer{id: "roads", table: "roads"}, "roads")
			a.deployLayer("production", databaseLayer{id: "map", table: "people_and_roads", connection: "Host=copy;Database=gis"}, "both")
			request := eraseRequest("owners")
			request.AllTables = test.allTables
			response := must(a.erase(request))(t)
			others := erasedTables(&pb.EraseCapturesResponse{Tables: response.GetNotCovered()})
			if got := erasedTables(response); !slices.Equal(got, test.covered) || !slices.Equal(others, test.notCovered) {
				t.Errorf("the erasure covers %q, and not %q", got, others)
			}
		})
	}
}

func TestCommandsTakeALayerThatWasRemoved(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	a.deployLayer("development", databaseLayer{id: "roads", table: "roads"}, "roads")
	service := pb.NewCaptureServiceClient(a.conn)

	history := must(service.ListCaptures(t.Context(), &pb.ListCapturesRequest{Environment: "development", Layer: "owners"}))(t)
	if got := history.GetCaptures(); len(got) != 1 || got[0].GetTable() != "db:people" {
		t.Errorf("the history is %v", got)
	}
	tables := must(service.ListCapturedTables(t.Context(), &pb.ListCapturedTablesRequest{}))(t).GetTables()
	if !tables[0].GetUnused() || !slices.Equal(tables[0].GetLayers(), []string{"owners"}) {
		t.Errorf("the list begins with %v", tables[0])
	}
	_, takeErr := service.TakeCaptures(t.Context(), &pb.TakeCapturesRequest{Environment: "development", Layers: []string{"owners"}})
	_, rollbackErr := service.RollbackCapture(t.Context(), &pb.RollbackCaptureRequest{Environment: "development", Layer: "owners", Reason: "wrong"})
	for remedy, err := range map[string]error{"a commit that serves it again": takeErr, "honua deployment rollback": rollbackErr} {
		if err == nil || !strings.Contains(err.Error(), remedy) {
			t.Errorf("got %v, want %q", err, remedy)
		}
	}
	if got := erasedTables(must(a.erase(eraseRequest("owners")))(t)); !slices.Equal(got, []string{"development db:people"}) {
		t.Errorf("the erasure covers %q", got)
	}
}
