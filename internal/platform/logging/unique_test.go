package logging

import (
	"log/slog"
	"strings"
	"testing"
)

func TestJSONHasEachKeyOnce(t *testing.T) {
	for want, log := range map[string]func(*slog.Logger){
		`"component":"raft"`: func(l *slog.Logger) { l.With("component", "cluster").With("component", "raft").Info("m") },
		`"a":3`:              func(l *slog.Logger) { l.With("a", 1).Info("m", "a", 2, "a", 3) },
		`"a":2,"attr_msg":3`: func(l *slog.Logger) { l.Info("m", "a", 1, slog.Group("", "a", 2, "msg", 3)) },
		`"attr_time":2`:      func(l *slog.Logger) { l.Info("m", "attr_time", 1, "time", 2) },
		`"attr_level":1`:     func(l *slog.Logger) { l.With("level", 1).Info("m") },
		`"a":1,"g":{"a":3,"time":4}`: func(l *slog.Logger) {
			l.With("a", 1, "g", 0).WithGroup("g").With("a", 2).Info("m", "a", 3, "time", 4)
		},
	} {
		logger, out := newLogger(t, Config{Format: formatJSON}, "Information", nil)
		log(logger)
		if !strings.HasSuffix(out.String(), `"level":"Information","msg":"m",`+want+"}\n") {
			t.Errorf("got %swant the attributes %s", out, want)
		}
	}
}
