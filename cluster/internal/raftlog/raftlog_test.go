package raftlog

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestRaftLogsToOurs(t *testing.T) {
	var out bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}}))
	New(logger).Error("failed", "leader-id", "a", "servers", hclog.Fmt("%v", []int{1, 2}))
	New(logger).Debug("noise")
	want := []string{
		`level=WARN msg=failed component=raft leader_id=a servers="[1 2]"`,
		`level=DEBUG msg=noise component=raft`,
	}
	if got := strings.TrimSpace(out.String()); got != strings.Join(want, "\n") {
		t.Errorf("got\n%s", got)
	}
}

// There is one warning a minute about a node that is away, not one for each heartbeat.
func TestRepeatedTroubleWithAPeerIsADetail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		logger := New(slog.New(slog.NewTextHandler(&out, nil)))
		for _, peer := range []string{"b", "b", "c"} {
			logger.Error("failed to heartbeat to", "peer", peer, "error", "refused")
		}
		<-time.After(warningDedupWindow)
		logger.Error("failed to heartbeat to", "peer", "b", "error", "refused")
		for range 2 { // these are about no peer
			logger.Error("failed to commit", "error", "no space")
			logger.Error("failed to find a", "peer")
		}
		if got := strings.Count(out.String(), "\n"); got != 7 {
			t.Errorf("%d lines:\n%s", got, out.String())
		}
	})
}
