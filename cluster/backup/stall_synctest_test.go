package backup

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// hungShare ignores contexts, as a system call does. Each value of resume lets one listing through.
type hungShare struct {
	Store

	resume chan struct{}
}

func (h hungShare) List(ctx context.Context) ([]objectstore.Object, error) {
	<-h.resume
	return h.Store.List(ctx)
}

func TestHungShareIsReportedAndDelaysNoStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		b.once(b.saver("node2"), time.Hour)
		var log strings.Builder
		s := b.saver("node1", func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
		share := hungShare{Store: s.store, resume: make(chan struct{})}
		defer close(share.resume)
		s.store = share
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- s.Run(ctx) }()

		time.Sleep(10 * stallAfter)
		synctest.Wait()
		if status := s.Status(); !errors.Is(status.Err, errStalled) || status.Failed != 1 || strings.Count(log.String(), "hangs") != 1 {
			t.Errorf("the status is %+v, and the log:\n%s", status, &log)
		}
		share.resume <- struct{}{}
		synctest.Wait()
		if status := s.Status(); status.Err != nil || status.Kept != 1 {
			t.Errorf("once the share responds, the status is %+v", status)
		}

		time.Sleep(2 * maxSleep) // the next check hangs again
		stop()
		if err := wait.Receive(t, stopped); err != nil {
			t.Error(err)
		}
	})
}
