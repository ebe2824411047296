package cluster

import (
	"bytes"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestWhenAnObstacleIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		n := quiet()
		n.waitReason.log = slog.New(slog.NewTextHandler(&log, nil))
		for i, step := range []struct {
			after  time.Duration
			reason string
			logged bool
		}{
			{0, "no leader", false}, {4 * time.Second, "no leader", false}, {time.Second, "no leader", true}, {59 * time.Second, "no leader", false},
			{time.Second, "no leader", true}, {0, "a copy", true}, {0, "", false}, {time.Hour, "a copy", false},
		} {
			time.Sleep(step.after)
			log.Reset()
			n.waitReason.set("%s", step.reason)
			if (log.Len() > 0) != step.logged || n.waitReason.get() != step.reason {
				t.Errorf("step %d: it waits for %q, and logs %q", i, n.waitReason.get(), log.String())
			}
		}
	})
}
