package fsm_test

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestTagThatMovesIsARewrite(t *testing.T) {
	for name, test := range map[string]struct {
		polls       [][2]string // tag and commit
		tag, commit string
		rewritten   bool
	}{
		"a new tag":                         {nil, "v2", "c2", false},
		"the polled tag":                    {[][2]string{{"v2", "c2"}}, "v2", "c2", false},
		"the polled tag has moved":          {[][2]string{{"v2", "c2"}}, "v2", "c3", true},
		"it has moved between polls":        {[][2]string{{"v2", "c3"}, {"v2", "c2"}, {"v2", "c3"}}, "v2", "c3", true},
		"a branch was followed in between":  {[][2]string{{"v2", "c2"}, {"", "c2"}}, "v2", "c3", false},
		"the deployed tag has moved":        {nil, "v1", "c2", true},
		"the deployed tag, with new checks": {nil, "v1", "c1", false},
	} {
		l := storeLab(t, 100)
		l.deploy("production", "c1", func(m *pb.CreateDeployment) { m.Tag = "v1" })
		for _, poll := range test.polls {
			l.ok(l.lead(&pb.ObservePoll{Branch: "main", Head: poll[1], Tag: poll[0], Findings: []*pb.PollFinding{{Environment: "production", Commit: poll[1]}}}))
		}
		id := l.commit("production", "other files", func(m *pb.CreateDeployment) {
			m.Tag = test.tag
			m.Commit = test.commit
			m.PreviousCommit = "c1"
		})
		if d := l.deployment(id); d.Rewritten != test.rewritten || d.Tag != test.tag {
			t.Errorf("%s: tag %s, rewritten: %t", name, d.Tag, d.Rewritten)
		}
	}
}
