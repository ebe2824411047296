package quota

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoopLeavesFewLinesAndHidesNoOtherCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text strings.Builder
		log := NewLog(slog.New(slog.NewTextHandler(&text, nil)))
		for range 1000 {
			log.Write(t.Context(), slog.LevelWarn, "job", "refused", "who", "job")
		}
		log.Write(t.Context(), slog.LevelWarn, "ann", "refused", "who", "ann")
		log.Write(t.Context(), slog.LevelWarn, "job", "denied")
		time.Sleep(time.Minute + time.Second)
		for range 2 {
			log.Write(t.Context(), slog.LevelWarn, "job", "refused", "who", "job")
		}
		for part, want := range map[string]int{"who=job": 51, "who=ann": 1, "msg=denied": 1, "omitted_lines=950": 1, "omitted_lines": 1} {
			if got := strings.Count(text.String(), part); got != want {
				t.Errorf("the log has %s %d times, want %d", part, got, want)
			}
		}
	})
}
