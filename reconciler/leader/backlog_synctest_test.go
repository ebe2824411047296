package leader

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// feed pushes other content for each poll, and returns the commits that were active meanwhile.
func (f *fakes) feed(commits int) map[string]bool {
	served := map[string]bool{}
	for i := 1; i <= commits; i++ {
		f.push(fmt.Sprint("feed", i), emptyCatalog+strings.Repeat(" ", i), nil)
		sleep(30 * time.Second)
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
		sleep(10 * time.Minute)
		f.completed(t, "feed30")
	})
}

func TestPollerDoesNotCatchUpForEver(t *testing.T) {
	leading(t, func(f *fakes) { f.upload = time.Hour }, func(t *testing.T, f *fakes) {
		f.feed(10)
		before := len(f.asked())
		sleep(maxCatchUp)
		if after := len(f.asked()); before > maxOvertaken+2 || after == before {
			t.Errorf("%d polls, and %d after the limit", before, after)
		}
	})
}
