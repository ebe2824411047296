package leader

import (
	"context"
	"errors"
	"slices"
	"testing"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/internal/platform/tracing"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func TestNoRequestIsSentForAnEndedOperation(t *testing.T) {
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

// No request is sent for an operation that has ended, and "not yet" is not a result.
func TestRequestsWithoutAUsableResponseFail(t *testing.T) {
	r := newRig(t)
	term := &controlLoop{Store: r.store, Nodes: early{}, Tracer: tracing.None(), decider: NewDecider()}
	if _, err := term.callNode(t.Context(), Question{Environment: "prod", Operation: 1, Node: "a"}); !errors.Is(err, errNoResponse) {
		t.Errorf("the operation has ended: %v", err)
	}
	r.create("c1", "one")
	r.carryOut()
	if _, err := term.callNode(t.Context(), Question{Environment: "prod", Operation: r.env().Operation.ID, Node: "a", Verify: true}); !errors.Is(err, errNoResponse) {
		t.Errorf("it is not served yet: %v", err)
	}
}

func TestNodeRequestsAndResponsesAreConverted(t *testing.T) {
	r := newRig(t)
	r.create("c1", "one")
	r.carryOut()
	op := *r.env().Operation
	ask, _ := Question{Environment: "prod", Operation: op.ID}.Ask(r.store.State())
	prototest.Equal(t, ask.Stage, `environment: "prod" deployment_id: %q digest: %q operation: %d index: %[3]d`, op.DeploymentID, op.Digest, op.ID)
	for _, q := range []Question{{Environment: "gone", Operation: op.ID}, {Environment: "prod", Operation: op.ID - 1}} {
		if _, ok := q.Ask(r.store.State()); ok {
			t.Errorf("%+v is asked", q)
		}
	}

	for node, response := range map[string]*pb.StageResponse{
		"a": {Incarnation: "a1", Accepted: true, Services: 4}, "b": {Incarnation: "b1", Accepted: true}, "c": {Incarnation: "c0", Accepted: true},
	} {
		r.in.Answers[Question{"prod", op.ID, node, false}] = Staged(response)
	}
	r.decides("ask c to stage", "wake 2000") // another data directory has responded
	r.in.Answers[Question{"prod", op.ID, "c", false}] = Staged(&pb.StageResponse{Incarnation: "c1", Abstained: true, Problems: []string{"no room"}})
	prototest.Has(t, r.decide().Proposals[0].Payload, `record_staging { services: 4 answers { accepted: true } answers { accepted: true } answers { abstained: true problems: "no room" } }`)
	r.answer(false, true, "c")
	r.carryOut()
	r.carryOut()
	ask, _ = Question{Environment: "prod", Operation: op.ID, Verify: true}.Ask(r.store.State())
	prototest.Equal(t, ask.Verify, `environment: "prod" activation_index: 1 digest: %q index: %d`, op.Digest, r.store.State().Index())
	if a, ok := Verified(&pb.VerifyResponse{Failed: true, Problems: []string{"gone"}}); !ok || a.Accepted || !slices.Equal(a.Problems, []string{"gone"}) {
		t.Errorf("%+v, %t", a, ok)
	}
}
