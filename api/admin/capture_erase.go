package admin

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/dataset"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// erasures is the ErasureService.
type erasures struct {
	pb.UnimplementedErasureServiceServer
	*captures
}

// EraseCaptures removes the captures of every table that a layer reads or has ever read. It also removes the captures of
// any other table or view that shares rows with those tables, such as a view that selects from one of them (I30).
func (s *erasures) EraseCaptures(ctx context.Context, r *pb.EraseCapturesRequest) (*pb.EraseCapturesResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.name("layer", r.GetLayer())
	c.optionalName("actor", r.GetActor())
	c.text("where", r.GetWhere())
	c.reason(r.GetReason())
	if err := c.err(); err != nil {
		return nil, err
	}
	if err := s.permit(ctx, "", Admin); err != nil {
		return nil, err
	}
	state, err := s.readEnvironment(ctx, r.GetEnvironment(), pb.Consistency_CONSISTENCY_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	subject, err := s.findSubject(state, r.GetEnvironment(), r.GetLayer())
	if err != nil {
		return nil, err
	}
	erasure := subject.Erasure(s.versions, state, r.GetAllTables())
	response := describeErasure(state, r, erasure)
	if err := refuseOtherEnvironments(r, response.GetTables()); err != nil {
		return nil, err
	}
	if err := s.searchTables(ctx, state, subject, r, response.GetTables()); err != nil {
		return nil, err
	}
	if r.GetDryRun() {
		return response, nil
	}
	command := &pb.EraseCapturesCommand{
		Environment: r.GetEnvironment(), Layer: r.GetLayer(), Reason: r.GetReason(), Origins: erasure.Origins,
		ConfirmRefreshed: r.GetConfirmRefreshed(), Evidence: collectEvidence(state, r, response.GetTables()),
	}
	result, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetActor(), payload: &pb.Payload{Command: &pb.Payload_EraseCaptures{EraseCaptures: command}},
	})
	if err != nil {
		return nil, err
	}
	response.Request = result.Value
	response.AppliedIndex = state.Index()
	for _, t := range response.GetTables() {
		record := state.CapturedTable(t.GetEnvironment(), t.GetName())
		t.Reading = record != nil && record.Requested >= result.Value
		if !t.GetOwn() {
			t.Search = nil // a filter fits only the layer's own tables
		}
	}
	return response, nil
}

// refuseOtherEnvironments refuses an erasure that would delete captures of other environments, unless the request allows that.
// Databases are recognised by their names, so these may be the rollback targets of an unrelated server.
func refuseOtherEnvironments(r *pb.EraseCapturesRequest, tables []*pb.ErasedTable) error {
	var others []string
	for _, t := range tables {
		if t.GetEnvironment() != r.GetEnvironment() && !slices.Contains(others, t.GetEnvironment()) {
			others = append(others, t.GetEnvironment())
		}
	}
	if len(others) == 0 || r.GetAllEnvironments() || r.GetDryRun() {
		return nil
	}
	return &problem{failure: Precondition, reason: codeOtherEnvironments, message: fmt.Sprintf(
		"nothing was erased: this would also delete the earlier captures and rollback targets of %s, whose database has the same name; "+
			"add --all-environments if that is meant", strings.Join(others, " and "))}
}

// fingerprintOf identifies the rows that a request is about: by its filter, or else by its id, because nothing else tells a
// repetition from a request for other rows. A filter is personal data, so the hash is too short to identify one.
func fingerprintOf(r *pb.EraseCapturesRequest) uint32 {
	sum := sha256.Sum256([]byte(cmp.Or(r.GetWhere(), r.GetRequestId())))
	return binary.BigEndian.Uint32(sum[:]) >> 8
}

// collectEvidence returns what the state has to record, so that a repetition can be verified. If this is a repetition of a
// request without a filter, the tables get the rows from before its first attempt.
func collectEvidence(state *fsm.State, r *pb.EraseCapturesRequest, tables []*pb.ErasedTable) (evidence []*pb.ErasureEvidenceValue) {
	for _, t := range tables {
		earlier, repeated := state.CapturedTable(t.GetEnvironment(), t.GetName()).EvidenceOf(fingerprintOf(r))
		if repeated && r.GetWhere() == "" {
			t.ServedRows = earlier.Rows
		}
		if r.GetWhere() == "" || t.GetSearch().GetFoundIn() != "" {
			evidence = append(evidence, &pb.ErasureEvidenceValue{
				Environment: t.GetEnvironment(), Table: t.GetName(), Fingerprint: fingerprintOf(r), Rows: t.GetServedRows(),
			})
		}
	}
	return evidence
}

// searchTables marks the tables that are the subject's own, tests a filter on them, and sets their Search. The filter is personal
// data, so it must not reach a log, an error or the replicated command.
func (s *erasures) searchTables(
	ctx context.Context, state *fsm.State, subject *capture.Subject, r *pb.EraseCapturesRequest, tables []*pb.ErasedTable,
) error {
	filter := r.GetWhere()
	hasRow := func(c *fsm.Capture) (bool, error) {
		file := s.Data.File(ctx, c.SHA256)
		if file == nil {
			return false, errors.New("this node cannot get the capture's file")
		}
		return dataset.CaptureHasRow(ctx, file, filter)
	}
	for _, t := range tables {
		record := state.CapturedTable(t.GetEnvironment(), t.GetName())
		t.Own = subject.Owns(record)
		// Another table loses its captures now. It is searched so that an erasure of its own layer can be verified later.
		if filter == "" || (!t.GetOwn() && r.GetDryRun()) {
			continue
		}
		result, err := capture.Search(state, record, hasRow)
		if err != nil && t.GetOwn() {
			return &problem{failure: Precondition, reason: codeNotSearchable,
				message: fmt.Sprintf("table %s in %s cannot be searched: %v", t.GetName(), t.GetEnvironment(), err)}
		}
		_, matchedEarlier := record.EvidenceOf(fingerprintOf(r))
		t.Search = &pb.RowSearch{FoundIn: result.FoundIn, Unread: result.Unread, MatchedEarlier: matchedEarlier}
		if result.Err != nil {
			t.Search.Error = result.Err.Error()
		}
	}
	return nil
}

// describeErasure lists the tables whose captures an erasure removes. So that the operator does not assume that more was
// erased, it also lists what the erasure leaves alone: other tables of the same database, and other environments that
// have a layer with the requested id.
func describeErasure(state *fsm.State, r *pb.EraseCapturesRequest, erasure capture.Erasure) *pb.EraseCapturesResponse {
	response := &pb.EraseCapturesResponse{AppliedIndex: state.Index()}
	covered := []string{r.GetEnvironment()}
	var last *pb.ErasedTable
	for _, c := range state.CapturesFrom(erasure.Origins) {
		if last.GetEnvironment() != c.Environment || last.GetName() != c.Table {
			last = &pb.ErasedTable{Environment: c.Environment, Name: c.Table}
			response.Tables = append(response.Tables, last)
			covered = append(covered, c.Environment)
		}
		if c.ID == state.CapturedTable(c.Environment, c.Table).Published() {
			last.ServedRows = cmp.Or(c.Content, c.SHA256)
		}
		if !slices.Contains(last.GetFiles(), c.SHA256) {
			last.Files = append(last.Files, c.SHA256)
		}
	}
	for _, t := range erasure.NotCovered {
		response.NotCovered = append(response.NotCovered, &pb.ErasedTable{Environment: t.Environment, Name: t.Name})
	}
	for env := range state.Environments() {
		if slices.Contains(covered, env.Name) {
			continue
		}
		if model := activeModel(state, env); model != nil {
			if _, found := model.Layer(r.GetLayer()); found {
				response.OtherEnvironments = append(response.OtherEnvironments, env.Name)
			}
		}
	}
	return response
}

// erasedCaptures returns the captures from before an erasure that are still served.
func erasedCaptures(state *fsm.State) (list []*pb.Capture) {
	for c := range state.CapturesInUse() {
		if state.Erased(c) {
			list = append(list, captureMessage(state, c))
		}
	}
	return list
}
