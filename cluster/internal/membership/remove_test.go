package membership

import (
	"errors"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// I14: a removal counts only the voters that respond.
func TestI14RemovalMustLeaveAReachableQuorum(t *testing.T) {
	voter := func(id raft.ServerID) raft.Server { return raft.Server{ID: id} }
	learner := func(id raft.ServerID) raft.Server { return raft.Server{ID: id, Suffrage: raft.Nonvoter} }
	for name, test := range map[string]struct {
		gone    raft.Server
		servers []raft.Server
		answer  string
		want    error
	}{
		"one of three": {voter("c"), []raft.Server{voter("a"), voter("b"), voter("c")}, "ab", nil},
		"the last one": {voter("a"), []raft.Server{voter("a"), learner("b")}, "ab", failure.ErrLastVoter},
		"half is left": {voter("c"), []raft.Server{voter("a"), voter("b"), voter("c")}, "ac", failure.ErrWouldLoseQuorum},
		"a learner answers in the place of a voter": {voter("c"), []raft.Server{voter("a"), voter("b"), voter("c"), learner("d")}, "acd", failure.ErrWouldLoseQuorum},
		"a learner": {learner("b"), []raft.Server{voter("a"), learner("b")}, "", nil},
	} {
		err := checkRemovable(test.gone, test.servers, func(id string) bool { return strings.Contains(test.answer, id) })
		if !errors.Is(err, test.want) || (test.want == nil && err != nil) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
