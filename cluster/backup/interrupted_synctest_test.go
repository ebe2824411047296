package backup

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
)

func TestInterruptedBackupIsReportedUntilItIsRepeated(t *testing.T) {
	b := newBench(t)
	var s *Saver
	var during error
	s = b.saver("node1", func(c *Config) {
		c.Write = func(ctx context.Context, w io.Writer, state *fsm.State) error {
			during = s.Status().Err
			return writeBackup(ctx, w, state)
		}
	})
	saveAfter := func(clusterID string, age time.Duration) {
		t.Helper()
		b.now = b.now.Add(time.Hour)
		leftover := filepath.Join(b.dir, "."+scheduledName("lab", clusterID, "node_2", b.now.Add(-age), 7)+".77.new")
		if err := errors.Join(os.MkdirAll(b.dir, 0o700), os.WriteFile(leftover, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		b.once(s, time.Hour)
	}
	saveAfter(labID, time.Minute)
	if !errors.Is(during, errInterrupted) || !strings.Contains(during.Error(), "node_2 began at 2026-11-21 14:59:00Z") {
		t.Errorf("during the repetition, the status has %v", during)
	}
	saveAfter("other-id", time.Minute)
	if during != nil {
		t.Errorf("for another cluster's backup, the status has %v", during)
	}
	saveAfter(labID, 2*time.Hour)
	if status := s.Status(); during != nil || status.Err != nil || status.Failed != 1 {
		t.Errorf("for a backup that a later one has replaced, the status has %v, and then %+v", during, status)
	}
}

func TestNewLeaderDoesNotWaitForItsNextCheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var leads atomic.Bool
		s := &Saver{cfg: Config{Bucket: &objectstore.Bucket{}, Leads: leads.Load}}
		var awake atomic.Bool
		go func() { awake.Store(s.sleep(t.Context(), time.Hour, true)) }()
		time.Sleep(time.Minute)
		if awake.Load() {
			t.Error("a follower lists the bucket early")
		}
		leads.Store(true)
		time.Sleep(busyPause)
		synctest.Wait()
		if !awake.Load() {
			t.Error("the new leader still sleeps")
		}
	})
}
