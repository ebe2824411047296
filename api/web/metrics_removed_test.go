package web

import (
	"strings"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRemovedEnvironmentLeavesNoSeries(t *testing.T) {
	node, cluster := serving(t)
	server, metrics := newTestServer(t, node, after(time.Minute))
	metrics.ObserveRequest(Request{Route: "items", Environment: "development", Collection: "roads", Method: "GET", Status: 200, Aborted: true})
	series := func(environment string) int {
		node.state = cluster.Store().State()
		return strings.Count(request(server, "GET", "/metrics").Body.String(), `environment="`+environment+`"`)
	}
	cluster.Call(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Reason: "a test", Settings: &pb.SettingsValue{
		PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{{Name: "production", Branch: "main", Policy: &pb.PolicyValue{}}},
	}}}})
	if series("development") == 0 {
		t.Error("an environment that is retired and still served has no series")
	}
	cluster.Call(&pb.Payload{Command: &pb.Payload_RemoveEnvironment{RemoveEnvironment: &pb.RemoveEnvironment{Environment: "development"}}})
	left := series("development")
	others := series("production")
	if left > 0 || others == 0 {
		t.Errorf("the removed environment has %d series, and the other one %d", left, others)
	}
}
