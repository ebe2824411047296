package admin

import (
	"context"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc/metadata"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// echo names a caller after the token that came with the call. It records the newest name from each source.
type echo struct{ seen *sync.Map }

func (e echo) Identify(ctx context.Context) (Identity, error) {
	i, err := NoAuthentication{}.Identify(ctx)
	i.Name = strings.Join(metadata.ValueFromIncomingContext(ctx, "authorization"), "")
	e.seen.Store(i.Source, i.Name)
	return i, err
}

func TestCallsInsideTheProcessKeepTokenAndSource(t *testing.T) {
	callers := echo{&sync.Map{}}
	a := serve(t, func(c *Config) { c.Authenticator = callers })
	conn := must(a.server.Local())(t)
	defer conn.Close()
	client := pb.NewEnvironmentServiceClient(conn)
	for caller, name := range map[Caller]string{{Token: "t1", Source: "192.0.2.1:9"}: "Bearer t1", {Source: "192.0.2.2:9"}: ""} {
		for kind, call := range map[string]func(){
			"identify": func() { must(a.server.Identify(t.Context(), caller))(t) },
			"unary":    func() { must(client.ListEnvironments(caller.Context(t.Context()), &pb.ListEnvironmentsRequest{}))(t) },
			"stream": func() {
				ctx, cancel := context.WithCancel(caller.Context(t.Context()))
				defer cancel()
				must(must(client.WatchEnvironments(ctx, &pb.WatchEnvironmentsRequest{}))(t).Recv())(t)
			},
		} {
			callers.seen.Clear()
			call()
			if got, _ := callers.seen.Load(caller.Source); got != name {
				t.Errorf("%s of %+v: %+v", kind, caller, got)
			}
		}
	}
}
