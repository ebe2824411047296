package admin

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/format"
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
	if (r.GetAllTables() || r.GetConfirmRefreshed()) && !state.FormatEnabled(format.BaseTables) {
		return nil, &problem{failure: Precondition, reason: "format_not_in_force",
			message: "these options need format 9: upgrade every node, then run honua cluster finish-upgrade"}
	}
	subject, err := s.findSubject(state, r.GetEnvironment(), r.GetLayer())
	if err != nil {
		return nil, err
	}
	erasure := subject.Erasure(s.versions, state, r.GetAllTables())
	answer := describeErasure(state, r, erasure)
	if r.GetDryRun() {
		return answer, nil
	}
	command := &pb.EraseCapturesCommand{
		Environment: r.GetEnvironment(), Layer: r.GetLayer(), Reason: r.GetReason(), Origins: erasure.Origins,
		ConfirmRefreshed: r.GetConfirmRefreshed(),
	}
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

// describeErasure lists the tables whose captures an erasure removes. So that the operator does not assume that more was
// erased, it also lists what the erasure leaves alone: other tables of the same database, and other environments that
// have a layer with the requested id.
func describeErasure(state *fsm.State, r *pb.EraseCapturesRequest, erasure capture.Erasure) *pb.EraseCapturesResponse {
	answer := &pb.EraseCapturesResponse{AppliedIndex: state.Index()}
	covered := []string{r.GetEnvironment()}
	var last *pb.ErasedTable
	for _, c := range state.CapturesFrom(erasure.Origins) {
		if last.GetEnvironment() != c.Environment || last.GetName() != c.Table {
			last = &pb.ErasedTable{Environment: c.Environment, Name: c.Table}
			answer.Tables = append(answer.Tables, last)
			covered = append(covered, c.Environment)
		}
		if !slices.Contains(last.GetFiles(), c.SHA256) {
			last.Files = append(last.Files, c.SHA256)
		}
	}
	for _, t := range erasure.NotCovered {
		answer.NotCovered = append(answer.NotCovered, &pb.ErasedTable{Environment: t.Environment, Name: t.Name})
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
