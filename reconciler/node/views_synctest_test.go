package node

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestStateFileDelaysProgressButNotTheOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t)
		n := l.open()
		expectDelay := func(when string, want time.Duration) {
			begun := time.Now()
			n.awaitOutcome(t.Context())
			if got := time.Since(begun); got != want {
				t.Errorf("%s: the file waits for %v, want %v", when, got, want)
			}
			n.ShowViews(t.Context(), l.store.State())
		}
		l.begin("points.geojson", "cities")
		expectDelay("staging", viewBatchInterval)
		expectDelay("no change", 0)
		l.activate()
		go func() {
			time.Sleep(time.Millisecond)
			l.finish()
		}()
		expectDelay("completed meanwhile", time.Millisecond)

		head := &pb.ObserveHead{Branch: l.environment().Branch, Head: strings.Repeat("f", 40), Environments: []string{l.focus}}
		l.lead(&pb.Payload{Command: &pb.Payload_ObserveHead{ObserveHead: head}})
		graphs := []*pb.CommitGraphValue{{Environment: l.focus, Commits: []*pb.CommitValue{{Id: head.GetHead()}}}}
		l.lead(&pb.Payload{Command: &pb.Payload_RecordCommits{RecordCommits: &pb.RecordCommits{Graphs: graphs}}})
		expectDelay("a new head is being read", viewBatchInterval)
	})
}
