package gossip

import (
	"bytes"
	"context"
	"log"
	"log/slog"
)

// libraryLogger makes memberlist, which knows only the standard logger, write to slog.
func libraryLogger(to *slog.Logger) *log.Logger {
	return log.New(lineWriter{to.With("component", "gossip")}, "", 0)
}

type lineWriter struct{ to *slog.Logger }

// Write receives one line, such as "[WARN] memberlist: …".
func (w lineWriter) Write(line []byte) (int, error) {
	level := slog.LevelDebug
	text := bytes.TrimSpace(line)
	for _, prefix := range []struct {
		text  string
		level slog.Level
	}{
		{"[ERR] ", slog.LevelWarn}, {"[ERROR] ", slog.LevelWarn}, {"[WARN] ", slog.LevelInfo},
		{"[INFO] ", slog.LevelDebug}, {"[DEBUG] ", slog.LevelDebug},
	} {
		if rest, ok := bytes.CutPrefix(text, []byte(prefix.text)); ok {
			level = prefix.level
			text = bytes.TrimPrefix(rest, []byte("memberlist: "))
			break
		}
	}
	w.to.Log(context.Background(), level, string(text)) //nolint:forbidigo // log.Logger hands over no context
	return len(line), nil
}
