package cluster

import (
	"errors"
	"fmt"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/protoadapt"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// Nodes recognise each other's errors. Whether it is certain that nothing was executed stays the same on the way.
func TestErrorsSurviveAnRPC(t *testing.T) {
	cfg := validConfig()
	n := offlineNode(func(n *Node) { n.cfg = cfg })
	for _, row := range refusals {
		got := peerError(n.rpcError(fmt.Errorf("%w: details", row.err)), true)
		if !errors.Is(got, row.err) || !notExecuted(got) {
			t.Errorf("%v became %v", row.err, got)
		}
		if Class(got) != row.class || row.class == "" {
			t.Errorf("callers of the API see %v as %q", got, Class(got))
		}
	}
	for _, err := range []error{
		failure.UnknownOutcome(errors.New("leadership lost")),
		failure.UnknownOutcome(ErrNotLeader),
		errors.New("something else"),
	} {
		if got := peerError(n.rpcError(err), true); !errors.Is(got, ErrUnknownOutcome) || notExecuted(got) {
			t.Errorf("%v became %v", err, got)
		}
	}
	refused := status.Error(codes.Unavailable, "connection refused")
	if got := peerError(refused, false); !notExecuted(got) || !errors.Is(got, ErrNoLeader) {
		t.Errorf("a call that never left: %v", got)
	}
	if got := peerError(refused, true); !errors.Is(got, ErrUnknownOutcome) {
		t.Errorf("a call that left: %v", got)
	}
}

func TestNotExecuted(t *testing.T) {
	for _, test := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{ErrUnknownOutcome, false},
		{errors.New("anything"), false},
		{fmt.Errorf("wrapped: %w", ErrNoLeader), true},
		{errors.Join(ErrNotLeader, failure.UnknownOutcome(errors.New("earlier"))), false},
	} {
		if got := notExecuted(test.err); got != test.want {
			t.Errorf("%v: %v", test.err, got)
		}
	}
}

// A node that knows no leader says that, and nothing about a node without a name.
func TestErrorWithoutALeader(t *testing.T) {
	n := offlineNode()
	if _, err := n.proposeOnce(t.Context(), nil); err != ErrNoLeader {
		t.Errorf("a command: %v", err)
	}
	if _, err := n.reads.Index(t.Context()); err != ErrNoLeader {
		t.Errorf("a read: %v", err)
	}
}

func TestOnlyOurOwnRefusalsMeanThatNothingWasExecuted(t *testing.T) {
	none := map[string]string{outcomeKey: outcomeNone}
	for _, detail := range []protoadapt.MessageV1{
		&errdetails.ErrorInfo{Reason: "NOT_LEADER", Domain: "proxy.example.org", Metadata: none},
		&errdetails.ErrorInfo{Reason: "NOT_LEADER", Domain: errorDomain},
		&errdetails.RetryInfo{},
	} {
		s, err := status.New(codes.Unavailable, "no").WithDetails(detail)
		if got := peerError(s.Err(), true); err != nil || !errors.Is(got, ErrUnknownOutcome) {
			t.Errorf("%v: %v, %v", detail, got, err)
		}
	}
}

// notExecuted reports whether an error of Propose, Remove or Transfer means
// that nothing was and nothing will be executed.
func notExecuted(err error) bool {
	if errors.Is(err, ErrUnknownOutcome) {
		return false
	}
	for _, row := range refusals {
		if errors.Is(err, row.err) {
			return true
		}
	}
	return false
}
