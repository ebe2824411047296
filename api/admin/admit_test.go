package admin

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/support"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// revokedDuringReplay accepts a caller once. The node then applies another entry, which revokes the token.
type revokedDuringReplay struct {
	accepts atomic.Bool
	advance func()
}

func (r *revokedDuringReplay) Identify(context.Context) (Identity, error) {
	if !r.accepts.Swap(false) {
		return Identity{}, fmt.Errorf("the token: %w", ErrRevoked)
	}
	r.advance()
	return Identity{Name: "eve", Authentication: "token", Roles: map[string]Role{AllEnvironments: Admin}}, nil
}

// A call is authorised by a state at least as new as the one that answers it. The leader authorises changes again.
func TestNoReadIsAnsweredFromAStateThatRevokedItsToken(t *testing.T) {
	caller := &revokedDuringReplay{}
	a := serve(t, func(c *Config) {
		c.Authenticator = caller
		c.Debug = func(context.Context, bool) iter.Seq[support.File] {
			return slices.Values([]support.File{{Name: "state.json", Content: []byte("{}")}})
		}
	})
	caller.advance = func() {
		a.node.Lead(&pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "production"}}})
	}
	capture := a.node.FailCapture("production")
	for method, row := range cells(a.node.Create("production", "roads"), capture) {
		isDownload := row.stream && method != pb.ClusterService_RestoreSnapshot_FullMethodName
		if !connection.ReadOnly(method) && !isDownload {
			continue
		}
		caller.accepts.Store(true)
		if code := a.callMethod(t, method, row); code != codes.Unauthenticated {
			t.Errorf("%s responds with %s", method, code)
		}
	}
}

func TestJoiningNodeSendsItsCallersToAnother(t *testing.T) {
	a := serve(t, func(c *Config) { c.Authenticator = &whoever{err: ErrUnverifiable} })
	_, err := a.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{})
	wantCode(t, err, codes.Unavailable, "NO_QUORUM")
}
