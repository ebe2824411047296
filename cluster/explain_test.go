package cluster

import (
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestWhyNoClusterBegins(t *testing.T) {
	for want, test := range map[string]struct {
		expect  int
		replies map[string]*pb.GetPeerStateResponse
	}{
		"is 1 on a; set it to the number of nodes that begin the cluster": {1, nil},
		"is 0 on d, 2 on b, 3 on a, c; set it to 3":                       {3, map[string]*pb.GetPeerStateResponse{"b": {BootstrapExpect: 2}, "c": {BootstrapExpect: 3}, "d": {}}},
		"is 0 on b, 3 on a; set it to 2":                                  {3, map[string]*pb.GetPeerStateResponse{"b": {BootstrapIds: []string{"b"}}}},
	} {
		if got := explainFounding("a", test.expect, test.replies); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestWhyThereIsNoLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.three()[0].node
		keeps, empty := &pb.GetPeerStateResponse{HasState: true, ClusterId: a.cluster()}, &pb.GetPeerStateResponse{ClusterId: a.cluster()}
		for want, replies := range map[string]peerStates{
			"":           {"b": keeps},
			"start b, c": nil,
			"start c (b: answering with an empty data directory)":            {"b": empty},
			"the data directories of b, c were lost, and a has the state of": {"b": empty, "c": {HasState: true}},
			"b is of cluster theirs":                                         {"b": {ClusterId: "theirs"}},
		} {
			if got := a.explainNoLeader(replies); !strings.Contains(got, want) || (got == "") != (want == "") {
				l.t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}
