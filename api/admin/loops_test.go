package admin

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	testwait "github.com/honua-io/honua-gitops/test/lib/wait"
)

func adminNamed(name string) Identity {
	return Identity{Name: name, Authentication: "token", Roles: map[string]Role{AllEnvironments: Admin}}
}

func TestWatchesAreLimitedForEachCallerAndForTheNode(t *testing.T) {
	caller := &whoever{}
	a := serve(t, func(c *Config) {
		c.Authenticator = caller
		c.Limits.MaxCallerWatches = 2
		c.Limits.MaxWatches = 3
	})
	ctx, closeAll := context.WithCancel(t.Context())
	defer closeAll()
	watch := func(ctx context.Context, name string) error {
		caller.become(adminNamed(name), nil)
		_, err := must(a.environments.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{}))(t).Recv()
		return err
	}
	for i, step := range []struct{ caller, refusal string }{
		{"leaky", ""}, {"leaky", ""}, {"leaky", "leaky has 2 open watches"}, {"grace", ""}, {"grace", "use another node"},
	} {
		err := watch(ctx, step.caller)
		if step.refusal == "" {
			must(i, err)(t)
		} else if got := wantCode(t, err, codes.ResourceExhausted, "TOO_MANY_WATCHES"); !strings.Contains(got.message, step.refusal) {
			t.Errorf("watch %d: %s", i, got.message)
		}
	}
	if got := a.server.WatchStats(); got != (WatchStats{Open: 3, RefusedForCaller: 1, RefusedForNode: 1}) {
		t.Errorf("got %+v", got)
	}
	closeAll()
	testwait.Until(t, "the watches have ended", func() bool { return a.server.WatchStats().Open == 0 })
	if err := watch(t.Context(), "leaky"); err != nil {
		t.Error(err)
	}
}

// I16.
func TestLoopOfSyncsDoesNotFloodTheAuditLog(t *testing.T) {
	caller := &whoever{identity: adminNamed("script")}
	a := serve(t, func(c *Config) { c.Authenticator = caller })
	sync := func(id string, liftHold bool) error {
		_, err := a.environments.SyncEnvironment(t.Context(), &pb.SyncEnvironmentRequest{Environment: "production", RequestId: id, LiftHold: liftHold})
		return err
	}
	records := func() uint64 { return a.state().Meta().AuditSequence }
	before := records()
	for i := range 150 {
		must(i, sync(fmt.Sprint("request-", i), false))(t)
	}
	if added := records() - before; added != 100 {
		t.Errorf("150 syncs have written %d records", added)
	}
	if err := sync("request-0", false); err != nil { // I3
		t.Errorf("a repeated request: %v", err)
	}
	for i := range 100 {
		must(i, sync("", true))(t)
	}
	wantCode(t, sync("", true), codes.ResourceExhausted, "TOO_MANY_SYNCS")

	caller.become(adminNamed("grace"), nil)
	before = records()
	if err := sync("", false); err != nil || records() != before+1 {
		t.Errorf("another caller's sync has written %d records: %v", records()-before, err)
	}
}

func TestLoopWithARevokedTokenDoesNotFloodTheLog(t *testing.T) {
	a := serve(t, func(c *Config) { c.Authenticator = &whoever{err: ErrRevoked} })
	for range 200 {
		if _, err := a.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{}); status.Code(err) != codes.Unauthenticated {
			t.Fatal(err)
		}
	}
	if lines := strings.Count(a.log.String(), "call without valid credentials"); lines == 0 || lines > 60 {
		t.Errorf("200 calls have written %d lines", lines)
	}
}

// I34. A client gives up after UNAUTHENTICATED, and tries the next node after UNAVAILABLE.
func TestCredentialsThatCannotBeCheckedAreNotCalledWrong(t *testing.T) {
	caller := &whoever{identity: adminNamed("grace")}
	caller.identity.TokenID = "t1"
	a := serve(t, func(c *Config) { c.Authenticator = caller })
	a.node.Create("production", "roads")
	watch := must(a.deployments.WatchDeployments(t.Context(), &pb.WatchDeploymentsRequest{}))(t)
	must(watch.Recv())(t)
	caller.become(Identity{}, ErrUnverifiable)
	a.node.Create("production", "rivers")
	if _, err := watch.Recv(); status.Code(err) != codes.Unavailable {
		t.Errorf("a running watch: %v", err)
	}
	if _, err := a.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{}); status.Code(err) != codes.Unavailable {
		t.Errorf("a new call: %v", err)
	}
}
