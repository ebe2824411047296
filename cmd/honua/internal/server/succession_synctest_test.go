package server

import (
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
)

// As long as the disk takes no writes, such as one that is not mounted, a node does not begin anew. On an empty directory it
// would be a new node.
func TestWaitsForTheDisk(t *testing.T) {
	gone := filepath.Join(t.TempDir(), "not mounted")
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		logger := slog.New(slog.NewTextHandler(&log, nil))
		settings := &config.Config{}
		settings.Cluster.DataDirectory = gone
		s := &supervisor{config: settings, process: Process{Logger: logger}}
		ended := errors.New("the process ends")
		done := make(chan error, 1)
		go func() {
			time.Sleep(10 * roomInterval)
			done <- ended
		}()
		next, err := s.next(t.Context(), &Server{aside: errors.New("no space left on device"), logger: logger}, done)
		if next != nil || !errors.Is(err, ended) || log.Len() > 0 {
			t.Errorf("%v, %v: %s", next, err, &log)
		}
	})
}
