package fsm_test

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestShortTermsAreCountedUntilALeaderLasts(t *testing.T) {
	l := storeLab(t, 100)
	for i, step := range []struct {
		minutes   int64
		elections uint64
		want      int
	}{{10, 1, 0}, {1, 1, 1}, {4, 3, 2}, {4, 0, 2}, {1, 0, 0}, {0, 1, 0}, {1, 1, 1}} {
		l.advance(step.minutes * minute)
		l.term += step.elections
		l.ok(l.lead(&pb.RecordPlanning{}))
		if got := l.state.ShortTerms(); got != step.want {
			t.Errorf("step %d: %d short terms, want %d", i, got, step.want)
		}
	}
}
