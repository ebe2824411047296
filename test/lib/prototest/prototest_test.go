package prototest

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }

func TestComparisons(t *testing.T) {
	got := &pb.Deployment{Id: "d1", Problems: []string{"a"}, Gate: &pb.GateStatus{Environment: "staging"}, Nodes: []*pb.NodeProgress{{NodeId: "n1", Staged: true}, {NodeId: "n2"}}}
	const whole = `id: "d1" problems: "a" gate { environment: "staging" } nodes { node_id: "n1" staged: true } nodes { node_id: "n2" }`
	for text, want := range map[string]bool{
		whole: true, `id: "d1"`: true, `gate {}`: true, `nodes { staged: true } nodes {}`: true,
		`id: "d2"`: false, `problems: "b"`: false, `gate { environment: "test" }`: false, `signature {}`: false,
		`nodes {}`: false, `nodes {} nodes { staged: true }`: false,
	} {
		has := &recorder{TB: t}
		equal := &recorder{TB: t}
		Has(has, got, "%s", text)
		Equal(equal, got, "%s", text)
		if has.failed == want || equal.failed == (text == whole) {
			t.Errorf("%s: Has failed: %t, Equal failed: %t", text, has.failed, equal.failed)
		}
	}
}
