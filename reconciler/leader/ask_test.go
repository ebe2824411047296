package leader

import (
	"context"
	"errors"
	"testing"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/tracing"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestQuestionsWithoutAnOperation(t *testing.T) {
	r := newRig(t)
	if ask, ok := (Question{Environment: "prod", Operation: 1, Node: "a"}).Ask(r.store.State()); ok {
		t.Errorf("it asks %+v", ask)
	}
}

// early is a node that does not serve an activation yet.
type early struct{ pb.NodeServiceClient }

func (early) Node(string) (pb.NodeServiceClient, error) { return early{}, nil }

func (early) Verify(context.Context, *pb.VerifyRequest, ...grpc.CallOption) (*pb.VerifyResponse, error) {
	return &pb.VerifyResponse{}, nil
}

// A question whose operation has ended is not asked, and "not yet" is no answer.
func TestQuestionsWithoutAnAnswer(t *testing.T) {
	r := newRig(t)
	term := &tenure{Config: Config{Store: r.store, Nodes: early{}, Tracer: tracing.None()}, planner: NewPlanner()}
	if _, err := term.ask(t.Context(), Question{Environment: "prod", Operation: 1, Node: "a"}); !errors.Is(err, errUnanswered) {
		t.Errorf("the operation has ended: %v", err)
	}
	r.create("c1", "one")
	r.carryOut()
	if _, err := term.ask(t.Context(), Question{Environment: "prod", Operation: r.env().Operation.ID, Node: "a", Verify: true}); !errors.Is(err, errUnanswered) {
		t.Errorf("it is not served yet: %v", err)
	}
}
