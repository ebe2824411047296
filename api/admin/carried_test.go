package admin

import (
	"cmp"
	"context"
	"errors"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/filled"
)

// noted is a Proposer that records the proposal and executes nothing.
type noted struct {
	requestID string
	caller    *pb.Caller
	payload   *pb.Payload
}

func (n *noted) Propose(_ context.Context, requestID string, _ int64, caller *pb.Caller, payload *pb.Payload) (fsm.Result, error) {
	n.requestID = requestID
	n.caller = caller
	n.payload = payload
	return fsm.Result{}, errors.New("it is noted")
}

// A command has all contents of the call that causes it, with the call's request id and actor.
func TestCommandsAreWhole(t *testing.T) {
	proposed := &noted{}
	a := serve(t, func(c *Config) { c.Proposer = proposed })
	id := a.node.Create("production", "roads")
	const other = filled.Other
	ofDeployment := filled.Names{"deployment_id": "Id"}
	for method, test := range map[string]struct {
		request proto.Message
		// fit sets valid values for fields that are checked.
		fit   func(proto.Message)
		names filled.Names
	}{
		pb.DeploymentService_ApproveDeployment_FullMethodName: {&pb.ApproveDeploymentRequest{}, func(m proto.Message) {
			m.(*pb.ApproveDeploymentRequest).Id = id
			m.(*pb.ApproveDeploymentRequest).ExpectedPlanId = a.node.Store().State().Deployment(id).PlanID()
		}, ofDeployment},
		pb.DeploymentService_UnapproveDeployment_FullMethodName: {&pb.UnapproveDeploymentRequest{}, func(m proto.Message) {
			m.(*pb.UnapproveDeploymentRequest).Id = id
		}, ofDeployment},
		pb.DeploymentService_RejectDeployment_FullMethodName: {&pb.RejectDeploymentRequest{}, func(m proto.Message) { m.(*pb.RejectDeploymentRequest).Id = id }, ofDeployment},
		pb.DeploymentService_CancelDeployment_FullMethodName: {&pb.CancelDeploymentRequest{}, func(m proto.Message) { m.(*pb.CancelDeploymentRequest).Id = id }, ofDeployment},
		pb.DeploymentService_RetryDeployment_FullMethodName:  {&pb.RetryDeploymentRequest{}, func(m proto.Message) { m.(*pb.RetryDeploymentRequest).Id = id }, ofDeployment},
		pb.DeploymentService_RollbackDeployment_FullMethodName: {&pb.RollbackDeploymentRequest{}, func(m proto.Message) {
			m.(*pb.RollbackDeploymentRequest).ToId = id
		}, filled.Names{"to_deployment_id": "ToId"}},
		pb.EnvironmentService_SyncEnvironment_FullMethodName: {&pb.SyncEnvironmentRequest{}, nil, filled.Names{"branch": other, "automatic": other}},
		pb.EnvironmentService_PauseEnvironment_FullMethodName: {&pb.PauseEnvironmentRequest{}, func(m proto.Message) {
			m.(*pb.PauseEnvironmentRequest).All = false
			m.(*pb.PauseEnvironmentRequest).Until = timestamppb.New(epoch.AddDate(0, 0, 1))
		}, filled.Names{"until_ms": other}},
		pb.EnvironmentService_ResumeEnvironment_FullMethodName: {&pb.ResumeEnvironmentRequest{}, func(m proto.Message) { m.(*pb.ResumeEnvironmentRequest).All = false }, nil},
		pb.EnvironmentService_ImportEnvironment_FullMethodName: {&pb.ImportEnvironmentRequest{}, nil, filled.Names{"deployments": other}},
		pb.TokenService_CreateToken_FullMethodName: {&pb.CreateTokenRequest{}, func(m proto.Message) {
			m.(*pb.CreateTokenRequest).Hash = make([]byte, 32)
			m.(*pb.CreateTokenRequest).ExpiresAt = timestamppb.New(epoch.AddDate(0, 0, 1))
			m.(*pb.CreateTokenRequest).Grants = []*pb.Grant{{Role: pb.Role_ROLE_VIEWER}}
		}, filled.Names{"expires_at_ms": other, "grants": other, "reads": other, "saves_backups": other}},
		pb.DataService_RemoveDataFile_FullMethodName: {&pb.RemoveDataFileRequest{}, nil, filled.Names{"contents": other}},
		pb.TokenService_RevokeToken_FullMethodName:   {&pb.RevokeTokenRequest{}, nil, filled.Names{"token_id": "Id"}},
	} {
		filled.Message(test.request)
		fields := test.request.ProtoReflect().Descriptor().Fields()
		m := test.request.ProtoReflect()
		for name, value := range map[protoreflect.Name]string{"request_id": "r-" + string(fields.ByNumber(2).Name()), "environment": "production"} {
			if field := fields.ByName(name); field != nil {
				m.Set(field, protoreflect.ValueOfString(value))
			}
		}
		if field := fields.ByName("layers"); field != nil { // they are checked against versions, and have tests of their own
			m.Clear(field)
		}
		if test.fit != nil {
			test.fit(test.request)
		}
		*proposed = noted{}
		err := a.conn.Invoke(t.Context(), method, test.request, &emptypb.Empty{})
		if proposed.payload == nil {
			t.Errorf("%s: nothing was proposed: %v", method, err)
			continue
		}
		payload := proposed.payload.ProtoReflect()
		command := payload.Get(payload.WhichOneof(payload.Descriptor().Oneofs().ByName("command"))).Message().Interface()
		for _, difference := range filled.Differences(command, test.request, test.names) {
			t.Errorf("%s: %s", method, difference)
		}
		if actor := cmp.Or(fields.ByName("actor"), fields.ByName("approver")); proposed.requestID != m.Get(fields.ByName("request_id")).String() || (actor != nil && proposed.caller.GetIdentity() != m.Get(actor).String()) {
			t.Errorf("%s: request %q of %v", method, proposed.requestID, proposed.caller)
		}
	}
}

// The API shows every field of a record. Fields that are left out here are combined from several records or converted,
// and have their own tests.
func TestMessagesAreWhole(t *testing.T) {
	record := func(pointer any) any {
		filled.Record(pointer)
		return pointer
	}
	state := fsm.New()
	deployment := record(&fsm.Deployment{}).(*fsm.Deployment)
	environment := record(&fsm.Environment{}).(*fsm.Environment)
	audited := record(&fsm.AuditRecord{}).(*fsm.AuditRecord)
	activation := record(&fsm.Activation{}).(*fsm.Activation)
	token := record(&fsm.Token{}).(*fsm.Token)
	file := record(&fsm.DataFile{}).(*fsm.DataFile)
	keys := record(&NodeKeys{}).(*NodeKeys)
	progress := record(&fsm.Progress{}).(*fsm.Progress)
	token.Reads = nil // they are further grants, and so is this
	token.SavesBackups = false
	const other = filled.Other
	for name, test := range map[string]struct {
		message proto.Message
		record  any
		names   filled.Names
	}{
		"deployment": {deploymentMessage(state, deployment), deployment, filled.Names{
			"error_message": "Error", "activation_index": "Activation", "required_approvers": "Required", "state_history": "History",
			"health": other, "sync_status": other, "policy_digest": other, "contributors": other, "contributions": other, "nodes": other,
			"approval_expires_at": other, "waiting_code": other, "waiting_for": other, "may_begin_at": other,
			"plan_id": other, "plan_stale": other, "asked_again": other, "gate": other, "notices": other,
			"held": other, "ancestry_unknown": other, "review": other,
		}},
		"environment": {environmentMessage(state, environment, nil), environment, filled.Names{
			"last_successful_deployment_id": "LastCompletedID", "last_updated": "LastPoll", "awaiting_approval": "Gated", "operation_id": "Operation",
			"deployed_commit": other, "active_digest": other, "activation_index": other, "active_deployment_id": other, "current_deployment": other,
			"health": other, "sync_status": other, "holds": other, "reconciliations": other, "reconciliation_failures": other, "served_by": other,
			"policy_digest": other, "kind": other, "waiting": other, "kept_private": other, "feeds_notice": other, "transfer": other, "data_warnings": other,
			"done_bytes": "Done", "total_bytes": "Total", "description": other, "policy": other, "reexposed": other,
			"withheld": other, "test_results": other, "private_by_default": other, "private_until_resume": other,
			"faults": other, "row_findings": other, "newer_head": other, "captured_tables": other, "held_tables": other, "poll_pending": other,
			"others": other, "rollback_target_id": other, "layer_holds": other,
		}},
		"audit record": {auditMessage(audited), audited, filled.Names{"hash": other}},
		"activation":   {activationMessage(activation), activation, filled.Names{"kind": other}},
		"data file":    {dataFileMessage(state, file), file, filled.Names{"contents": "Refs", "nodes": other, "commit": other, "committed_at_ms": other, "environments": other, "served": other}},
		"node keys":    {nodeKeys([]NodeKeys{*keys})[0], keys, filled.Names{"error": "Problem"}},
		"progress":     {progressMessage(*progress), progress, filled.Names{"done_bytes": "Done", "total_bytes": "Total"}},
		"token":        {tokenMessage(token), token, filled.Names{"service": other}},
	} {
		for _, difference := range filled.Differences(test.message, test.record, test.names) {
			t.Errorf("%s: %s", name, difference)
		}
	}
}
