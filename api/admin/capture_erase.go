package admin

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// erasures is the ErasureService.
type erasures struct {
	pb.UnimplementedErasureServiceServer
	*captures
}

// EraseCaptures removes the captures of a layer's present and former tables from all environments (I30).
func (s *erasures) EraseCaptures(ctx context.Context, r *pb.EraseCapturesRequest) (*pb.EraseCapturesResponse, error) {
	var c check
	c.requestID(r.GetRequestId())
	c.name("environment", r.GetEnvironment())
	c.name("layer", r.GetLayer())
	c.optionalName("actor", r.GetActor())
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
	if !state.FormatEnabled(format.Erasures) {
		return nil, &problem{failure: Precondition, reason: "format_not_in_force",
			message: "erasures need format 8: upgrade every node, then run honua cluster finish-upgrade"}
	}
	origins, err := s.originsOf(state, r.GetEnvironment(), r.GetLayer())
	if err != nil {
		return nil, err
	}
	answer := describeErasure(state, r, origins)
	if r.GetDryRun() {
		return answer, nil
	}
	command := &pb.EraseCapturesCommand{Environment: r.GetEnvironment(), Layer: r.GetLayer(), Reason: r.GetReason(), Origins: origins}
	result, state, err := s.execute(ctx, change{
		requestID: r.GetRequestId(), actor: r.GetActor(), payload: &pb.Payload{Command: &pb.Payload_EraseCaptures{EraseCaptures: command}},
	})
	if err != nil {
		return nil, err
	}
	answer.Request = result.Value
	answer.AppliedIndex = state.Index()
	for _, t := range answer.GetTables() {
		record := state.CapturedTable(t.GetEnvironment(), t.GetName())
		t.Reading = record != nil && record.Requested >= result.Value
	}
	return answer, nil
}

// originsOf returns what a layer reads and has read, in every spelling that an environment uses. The layer may be live by now.
func (s *erasures) originsOf(state *fsm.State, environment, id string) (origins []string, err error) {
	name, err := s.findTable(state, environment, id)
	if err == nil {
		origins = state.CaptureOrigins(state.CapturedTable(environment, name))
	}
	source, table := s.databaseTableOf(state, environment, id)
	if source == nil {
		return origins, err
	}
	origins = append(origins, capture.Origin(source, table))
	for env := range state.Environments() {
		for _, other := range s.activeTables(state, env) {
			if other.MayRead(source, table) {
				origins = append(origins, capture.Origin(other.Source, other.Layers[0].Table))
			}
		}
	}
	slices.Sort(origins)
	return slices.Compact(origins), nil
}

// databaseTableOf returns the PostgreSQL table of an active layer, or of a captured table's name. Otherwise the source is nil.
func (s *erasures) databaseTableOf(state *fsm.State, environment, id string) (*model.DataSource, string) {
	env := state.Environment(environment)
	if named := capture.Named(s.activeTables(state, env), id); named != nil {
		return named.Source, named.Layers[0].Table
	}
	m := activeModel(state, env)
	if m == nil {
		return nil, ""
	}
	layer, _ := m.Layer(id)
	if source, _ := m.DataSource(layer.DataSource); source.Type == model.TypePostgreSQL {
		return &source, layer.Table
	}
	return nil, ""
}

// describeErasure lists what an erasure covers, and the environments with a layer of the same id that it does not.
func describeErasure(state *fsm.State, r *pb.EraseCapturesRequest, origins []string) *pb.EraseCapturesResponse {
	answer := &pb.EraseCapturesResponse{AppliedIndex: state.Index()}
	covered := []string{r.GetEnvironment()}
	var last *pb.ErasedTable
	for _, c := range state.CapturesFrom(origins) {
		if last.GetEnvironment() != c.Environment || last.GetName() != c.Table {
			last = &pb.ErasedTable{Environment: c.Environment, Name: c.Table}
			answer.Tables = append(answer.Tables, last)
			covered = append(covered, c.Environment)
		}
		if !slices.Contains(last.GetFiles(), c.SHA256) {
			last.Files = append(last.Files, c.SHA256)
		}
	}
	for env := range state.Environments() {
		if slices.Contains(covered, env.Name) {
			continue
		}
		if model := activeModel(state, env); model != nil {
			if _, found := model.Layer(r.GetLayer()); found {
				answer.OtherEnvironments = append(answer.OtherEnvironments, env.Name)
			}
		}
	}
	return answer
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
