package fsm_test

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A node stores tokens and sessions apart from the rest of the state, and only when one of them changes.
func TestCredentialsOfAState(t *testing.T) {
	l := withAllCommands(t)
	for name, test := range map[string]struct {
		change  func()
		changes bool
	}{
		"a token":      {func() { l.ok(l.submit("ann", approverToken("secret", l.now+minute))) }, true},
		"a key":        {func() { l.ok(l.lead(&pb.AddSessionKey{Key: sessionKey("a")})) }, true},
		"another node": {func() { l.ok(l.lead(&pb.RegisterNode{NodeId: "d", Incarnation: "d1"})) }, false},
	} {
		before := l.state.Credentials()
		test.change()
		part := l.state.Credentials()
		if before.SameCredentials(l.state) == test.changes || !part.SameCredentials(l.state) || part.Node("a") != nil {
			t.Errorf("%s: the credentials change: %t", name, !test.changes)
		}
		got := part.Meta()
		if want := l.state.Meta(); got.Index != want.Index || got.Epoch != want.Epoch || got.ClusterID != want.ClusterID || got.Format != want.Format {
			t.Errorf("%s: the place in the log is %+v", name, got)
		}
	}
}
