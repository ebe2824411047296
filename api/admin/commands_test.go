package admin

import (
	"slices"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// everyPayload returns an empty command of each kind, by the name of its field.
func everyPayload() map[protoreflect.Name]*pb.Payload {
	all := map[protoreflect.Name]*pb.Payload{}
	fields := (&pb.Payload{}).ProtoReflect().Descriptor().Oneofs().ByName("command").Fields()
	for i := range fields.Len() {
		p := &pb.Payload{}
		field := fields.Get(i)
		p.ProtoReflect().Set(field, p.ProtoReflect().NewField(field))
		all[field.Name()] = p
	}
	return all
}

// nodesAlone reports whether only nodes may submit a command: decisions of the leader's control loop, and what nodes
// count. Every other command must be in requirementOf.
func nodesAlone(name protoreflect.Name, payload *pb.Payload) bool {
	reports := []protoreflect.Name{"record_denials", "record_data", "record_progress", "record_capture_imports", "report_lost_activation"}
	return fsm.Decision(payload) || slices.Contains(reports, name)
}

func TestEveryCommandHasARole(t *testing.T) {
	state := admintest.New(t).Store().State()
	admin := Identity{Name: "root", Authentication: "token", Roles: map[string]Role{AllEnvironments: Admin}}
	viewer := Identity{Name: "val", Authentication: "token", Roles: map[string]Role{AllEnvironments: Viewer}}
	for name, payload := range everyPayload() {
		if _, known := requirementOf(payload); known == nodesAlone(name, payload) {
			t.Errorf("%s: say who may submit it, in requirementOf, or by its entry in fsm/apply_commands.go", name)
		}
		if err := CheckCommand(state, admin, payload); (err == nil) == nodesAlone(name, payload) {
			t.Errorf("%s by an admin: %v", name, err)
		}
		if err := CheckCommand(state, viewer, payload); err == nil {
			t.Errorf("%s by a viewer is let in", name)
		}
		hint := name == "request_poll"
		if err := CheckNodeCommand(state, payload); (err == nil) != (hint || nodesAlone(name, payload)) {
			t.Errorf("%s by a node on nobody's behalf: %v", name, err)
		}
	}
}

// The caller needs the role in the environment that the command is about.
func TestCommandsByEnvironment(t *testing.T) {
	node := admintest.New(t)
	id := node.Create("production", "roads")
	state := node.Store().State()
	in := func(environment string, role Role) Identity {
		return Identity{Name: "eve", Authentication: "certificate", Roles: map[string]Role{environment: role}}
	}
	approve := func(override bool) *pb.Payload {
		return &pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: id, Override: override}}}
	}
	lift := &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "production", LiftHold: true}}}
	freeze := &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true}}}
	for name, test := range map[string]struct {
		who     Identity
		payload *pb.Payload
		ok      bool
	}{
		"approver there":        {in("production", Approver), approve(false), true},
		"approver elsewhere":    {in("development", Approver), approve(false), false},
		"deployer there":        {in("production", Deployer), approve(false), false},
		"approver overrides":    {in("production", Approver), approve(true), false},
		"admin there overrides": {in("production", Admin), approve(true), true},
		"deployer lifts holds":  {in("production", Deployer), lift, false},
		"approver lifts holds":  {in("production", Approver), lift, true},
		"admin there freezes":   {in("production", Admin), freeze, false},
		"admin freezes":         {in(AllEnvironments, Admin), freeze, true},
	} {
		if err := CheckCommand(state, test.who, test.payload); (err == nil) != test.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := CheckNodeCommand(state, lift); err == nil {
		t.Error("a node lifts holds on nobody's behalf")
	}
}

// Not even an admin may give a command that belongs to the leader.
func TestCommandsOfTheLeader(t *testing.T) {
	a := serve(t)
	root := withIdentity(t.Context(), Identity{Name: "root", Authentication: "token", Roles: map[string]Role{AllEnvironments: Admin}})
	_, _, err := a.server.core.execute(root, change{payload: &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1"}}}})
	wantCode(t, err, codes.PermissionDenied, "PERMISSION_DENIED")
	if !a.node.Store().State().Node("n1").Available {
		t.Error("the command was executed, and the node counts as unavailable")
	}
}
