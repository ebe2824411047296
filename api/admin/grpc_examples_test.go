package admin

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/honua-io/honua-gitops/internal/support"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// grpcExample is a call that the reference shows with the response of a real server.
type grpcExample struct {
	method protoreflect.Name
	// purpose introduces the call.
	purpose string
	// prepare sets up a new cluster, and returns the request as JSON.
	prepare func(t *testing.T, a *api) string
}

// exampleRequestID is a UUIDv7 from the time at which the tests' cluster begins.
const exampleRequestID = "01a1fe83-f030-7d2e-9f41-5b8c0e7a1d36"

// grpcExamples has the example of each public service.
var grpcExamples = map[protoreflect.Name]grpcExample{
	"AuditService": {"ListAuditRecords", "Get the newest audit record of an environment", func(_ *testing.T, a *api) string {
		a.node.Deploy("roads")
		return `{"environment": "development", "pageSize": 1}`
	}},
	"CaptureService": {"TakeCaptures", "Read a layer's table after a load", func(t *testing.T, a *api) string {
		erasureAPI{a, t}.deployLayer("production", databaseLayer{}, "rows")
		return `{"environment": "production", "layers": ["owners"]}`
	}},
	"ClusterService": {"TransferLeadership", "Make another node the leader", func(*testing.T, *api) string {
		return `{"id": "n2"}`
	}},
	"CommitService": {"WaitForCommit", "Find out, without waiting, why a commit is not live", func(_ *testing.T, a *api) string {
		id := a.node.Push("roads")
		return fmt.Sprintf(`{"environment": "production", "commit": %q, "timeout": "0s"}`, a.state().Deployment(id).Commit[:7])
	}},
	"DataService": {"ListDataFiles", "List the data files", func(t *testing.T, a *api) string {
		erasureAPI{a, t}.deployLayer("production", databaseLayer{}, "rows")
		return `{}`
	}},
	"DebugService": {"CollectDebug", "Sample a node. Each part is a message of its own, and JSON has its bytes in base64", func(*testing.T, *api) string {
		return `{"sample": true}`
	}},
	"DeploymentService": {"ApproveDeployment", "Approve a deployment, provided that its plan is still the one that you reviewed", func(t *testing.T, a *api) string {
		id := a.node.Create("production", "roads")
		plan := must(a.deployments.GetDeployment(t.Context(), &pb.GetDeploymentRequest{Id: id}))(t).GetDeployment().GetPlanId()
		return fmt.Sprintf(`{"requestId": %q, "id": %q, "expectedPlanId": %q}`, exampleRequestID, id, plan)
	}},
	"EnvironmentService": {"ListActivations", "List what an environment has served", func(_ *testing.T, a *api) string {
		a.node.Deploy("roads")
		return `{"environment": "development"}`
	}},
	"ErasureService": {"EraseCaptures", "See what an erasure would cover", func(t *testing.T, a *api) string {
		erasureAPI{a, t}.deployLayer("production", databaseLayer{}, "rows")
		return `{"environment": "production", "layer": "owners", "reason": "request of 12 March", "dryRun": true}`
	}},
	"IdentityService": {"GetIdentity", "Check a credential", func(*testing.T, *api) string {
		return `{}`
	}},
	"NotificationService": {"ListNotifications", "See whether messages are waiting", func(_ *testing.T, a *api) string {
		a.node.Notify(&pb.NotificationValue{Name: "chat", Type: "teams", Url: "${HOOK}", Events: []string{"paused"}})
		a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "maintenance"}}})
		return `{}`
	}},
	"RetirementService": {"RemoveEnvironment", "Stop serving an environment that the settings no longer name", func(_ *testing.T, a *api) string {
		a.node.Deploy("roads")
		a.node.Call(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
			PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{{Name: "production", Branch: "main", Policy: &pb.PolicyValue{}}},
		}}}})
		return `{"environment": "development", "reason": "no longer needed"}`
	}},
	"RollbackService": {"GetRollback", "Get the outcome of a rollback", func(t *testing.T, a *api) string {
		a.node.Deploy("roads")
		a.node.Deploy("rivers")
		request := &pb.RollbackDeploymentRequest{Environment: "development", Reason: "tiles are empty"}
		started := must(a.deployments.RollbackDeployment(t.Context(), request))(t)
		a.deploy("")
		return fmt.Sprintf(`{"environment": "development", "operationId": "%d"}`, started.GetOperationId())
	}},
	"SettingsService": {"GetSettings", "Read the shared settings", func(*testing.T, *api) string {
		return `{}`
	}},
	"TokenService": {"CreateToken", "Register a token for a job, by the SHA-256 of its secret in base64", func(*testing.T, *api) string {
		return `{"identity": "release-bot", "hash": "n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg=",` + "\n    " +
			`"grants": [{"environment": "production", "role": "ROLE_DEPLOYER"}], "expiresAt": "2027-02-01T00:00:00Z"}`
	}},
}

// exampleSettings give the examples' cluster the default policies. A generated request id would change the audit log's hashes.
const exampleSettings = `{"requestId": "01a1fe83-f030-7000-8000-000000000001", "settings": {
	"repositoryUrl": "https://github.com/example/maps.git",
	"environments": [{"name": "development", "branch": "main"}, {"name": "production", "branch": "main"}],
	"pollInterval": "30s", "historyLimit": 200, "maxFileBytes": 16777216, "maxBundleBytes": 67108864, "maxFiles": 10000,
	"fetchTimeout": "60s", "fetchMemoryBytes": 536870912
}}`

func exampleDebugFiles(context.Context, bool) iter.Seq[support.File] {
	return slices.Values([]support.File{{Name: "metrics.prom", Content: []byte("go_goroutines 87\n")}})
}

// runExample calls a new server with a service's example, and returns the call and its response as Markdown.
func runExample(t *testing.T, service protoreflect.ServiceDescriptor) string {
	t.Helper()
	example, found := grpcExamples[service.Name()]
	if !found {
		t.Fatalf("grpcExamples has no example of %s", service.Name())
	}
	caller := Identity{Name: "grace", Authentication: "token", Roles: map[string]Role{AllEnvironments: Admin}}
	a := serve(t, as(caller), func(c *Config) { c.Debug = exampleDebugFiles })
	apply := pb.File_honua_gitops_v1_settings_service_proto.Services().ByName("SettingsService").Methods().ByName("ApplySettings")
	must(callWithJSON(t.Context(), a.conn, apply, exampleSettings))(t)
	request := example.prepare(t, a)
	responses, err := callWithJSON(t.Context(), a.conn, service.Methods().ByName(example.method), request)
	if err != nil {
		t.Fatalf("the example of %s: %v", service.Name(), err)
	}
	const layout = "\n**Example.** %s:\n\n```text\ngrpcurl -plaintext -d '%s' \\\n  127.0.0.1:7700 %s/%s\n```\n\n```json\n%s```\n"
	return fmt.Sprintf(layout, example.purpose, request, service.FullName(), example.method, responses)
}

// callWithJSON sends one request, and returns all responses as indented JSON.
func callWithJSON(ctx context.Context, conn *grpc.ClientConn, method protoreflect.MethodDescriptor, input string) (string, error) {
	request := dynamicpb.NewMessage(method.Input())
	if err := protojson.Unmarshal([]byte(input), request); err != nil {
		return "", err
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, fullMethodName(method))
	if err != nil {
		return "", err
	}
	if err := stream.SendMsg(request); err != nil {
		return "", err
	}
	var output strings.Builder
	for {
		response := dynamicpb.NewMessage(method.Output())
		err := stream.RecvMsg(response)
		if errors.Is(err, io.EOF) {
			return output.String(), nil
		}
		if err != nil {
			return "", err
		}
		compact, err := protojson.Marshal(response)
		if err != nil {
			return "", err
		}
		var indented bytes.Buffer // protojson varies its own spaces on purpose
		if err := json.Indent(&indented, compact, "", "  "); err != nil {
			return "", err
		}
		output.WriteString(indented.String() + "\n")
	}
}
