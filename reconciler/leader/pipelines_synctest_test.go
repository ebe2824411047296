package leader

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// feed pushes one new commit for each poll, and returns the commits that became active.
func (f *fakes) feed(commits int) map[string]bool {
	served := map[string]bool{}
	for i := 1; i <= commits; i++ {
		f.push(fmt.Sprint("feed", i), emptyCatalog+strings.Repeat(" ", i), nil)
		synctest.Sleep(30 * time.Second)
		if active := f.rig.env().Active; active != nil {
			served[active.Commit] = true
		}
	}
	return served
}

func TestBranchThatMovesFasterThanItIsRecorded(t *testing.T) {
	leading(t, func(f *fakes) { f.upload = 70 * time.Second }, func(t *testing.T, f *fakes) {
		if served := f.feed(30); len(served) < 2 {
			t.Errorf("only %v were deployed", served)
		}
		synctest.Sleep(10 * time.Minute)
		f.completed(t, "feed30")
	})
}

func TestI22PollingNeverStops(t *testing.T) {
	leading(t, func(f *fakes) { f.upload = time.Hour }, func(t *testing.T, f *fakes) {
		f.feed(10)
		if polls := len(f.asked()); polls < 10 {
			t.Errorf("%d polls in ten intervals", polls)
		}
	})
}

// An environment whose reads fail is read less and less often, and slows no other.
func TestI22FailingEnvironmentBacksOffAlone(t *testing.T) {
	leading(t, func(f *fakes) {
		f.settings("prod", "lab")
		f.fails = map[string]error{"lab": gitsync.ErrTimeout}
	}, func(t *testing.T, f *fakes) {
		synctest.Sleep(time.Hour)
		// The interval of 30 s doubles up to five minutes.
		polls := len(f.asked())
		reads := f.timesRead()
		if polls < 110 || reads < 10 || reads > 20 {
			t.Errorf("%d polls and %d reads in an hour", polls, reads)
		}
		before := f.timesRead()
		if _, err := f.Propose(t.Context(), 1, &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{Environment: "lab"}}}); err != nil {
			t.Fatal(err)
		}
		synctest.Sleep(time.Second)
		if f.timesRead() != before+1 {
			t.Error("a sync does not read at once")
		}
	})
}
