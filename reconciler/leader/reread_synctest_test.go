package leader

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
)

// I12: a commit that exceeded the limits of an earlier release is read once more by each leader, and deployed if it is
// accepted now. A read that fails does not use up that chance.
func TestRejectedTreeIsReadAgainByTheNextLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakes{rig: newRigInBubble(t)}
		readsFail := func(err error) {
			f.mu.Lock()
			defer f.mu.Unlock()
			f.fails = map[string]error{"prod": err}
		}
		f.push("c1", emptyCatalog, nil)
		readsFail(gitsync.ErrRejectedTree)
		for term := 1; term <= 2; term++ {
			leadOneTerm(t, f.newLeader(t, func(*Config) {}))
			held := f.rig.store.State().Hold("prod", "commit:c1") != nil
			if failures := f.rig.env().Counters.Failure; !held || len(f.reads) != term || failures != 1 {
				t.Fatalf("term %d: held %v after %d reads and %d failures", term, held, len(f.reads), failures)
			}
		}

		readsFail(gitsync.ErrUnavailable)
		time.AfterFunc(time.Second, func() { readsFail(nil) })
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
		defer cancel()
		if err := f.newLeader(t, func(*Config) {}).Lead(ctx, 1); err != nil {
			t.Fatal(err)
		}
		active := f.rig.env().Active
		hold := f.rig.store.State().Hold("prod", "commit:c1")
		if active == nil || active.Commit != "c1" || hold != nil {
			t.Errorf("active is %+v, with the hold %+v", active, hold)
		}
	})
}
