package leader

import (
	"testing"
)

func TestBacklogCountsOvertakenHeads(t *testing.T) {
	r := newRig(t)
	var b backlog
	for i, step := range []struct {
		head, recorded string
		found          Candidate
		want           int
	}{
		{"c1", "", Candidate{Environment: "prod"}, 0},
		{"c2", "", Candidate{Environment: "prod"}, 1},
		{"c2", "", Candidate{Environment: "prod"}, 1},
		{"c3", "c1", Candidate{Environment: "prod"}, 2},
		{"c4", "c3", Candidate{Environment: "prod", Code: "unavailable"}, 0},
		{"c5", "c3", Candidate{Environment: "prod", Absent: true}, 0},
		{"c6", "c3", Candidate{Environment: "gone"}, 0},
		{"c7", "c3", Candidate{Environment: "prod"}, 0},
	} {
		r.env().LatestCommit = step.recorded
		b.polled(r.store.State(), Poll{Head: step.head}, []*Candidate{&step.found})
		if b.overtaken != step.want {
			t.Errorf("step %d: %d", i, b.overtaken)
		}
	}
}
