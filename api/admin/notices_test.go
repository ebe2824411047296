package admin

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestNoticesOfANode(t *testing.T) {
	a := serve(t)
	a.node.Deploy("first")
	a.node.Deploy("second")
	active := a.node.Environment("development").Active
	active.Epoch = 1
	for name, test := range map[string]struct {
		change func(*serverView, *fsm.Served)
		want   string
	}{
		"well":                {func(*serverView, *fsm.Served) {}, ""},
		"well, and hidden":    {func(v *serverView, _ *fsm.Served) { v.hidden = map[string]bool{"development": true} }, ""},
		"another node halted": {func(v *serverView, _ *fsm.Served) { v.status.Halted = errUnheardOf }, ""},
		"halted": {func(v *serverView, _ *fsm.Served) {
			v.status.Halted = errUnheardOf
			v.status.NodeID = "n2"
		}, "halted, and applies no more changes"},
		"nothing served":     {func(_ *serverView, s *fsm.Served) { s.Digest = "" }, "serves nothing of development yet"},
		"an earlier epoch":   {func(_ *serverView, s *fsm.Served) { s.Epoch = 0 }, "serves activation 2 of development, the newest is 2"},
		"an earlier version": {func(_ *serverView, s *fsm.Served) { s.Index = 1 }, "serves activation 1 of development, the newest is 2"},
		"ill":                {func(_ *serverView, s *fsm.Served) { s.Healthy = false }, "development: the table is gone"},
		"ill, and hidden": {func(v *serverView, s *fsm.Served) {
			s.Healthy = false
			v.hidden = map[string]bool{"development": true}
		},
			"development: people with a role there see what is wrong"},
		"a slow disk": {func(v *serverView, _ *fsm.Served) { v.response = &pb.GetNodeStatusResponse{FsyncMs: 120} }, ""},
		"a hung disk": {func(v *serverView, _ *fsm.Served) {
			v.response = &pb.GetNodeStatusResponse{PendingWriteMs: 20_000}
			v.node.Available = false
		}, "has taken 20s: its disk hangs"},
		"lost": {func(v *serverView, _ *fsm.Served) {
			v.queried = true
			v.node.Available = false
			v.status.HasQuorum = true
		}, "if it never comes back: honua cluster remove n2"},
	} {
		node := &fsm.Node{ID: "n2", Available: true, Serves: []fsm.Served{{Environment: "development", Epoch: 1, Index: 2, Digest: active.Digest, Healthy: true, Message: "the table is gone"}}}
		v := serverView{member: RaftServer{ID: "n2"}, node: node, state: a.state(), status: Status{NodeID: "n1"}}
		test.change(&v, &node.Serves[0])
		if got := strings.Join(v.notices(), "\n"); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}
