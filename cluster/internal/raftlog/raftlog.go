// Package raftlog adapts the node's slog logger to the logging interface of the raft library.
package raftlog

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// New makes a logger for raft that writes to a slog logger.
func New(to *slog.Logger) hclog.Logger {
	return NewPauseAware(to, func() bool { return false })
}

// NewPauseAware is like New, but does not blame peers while wasPaused reports that this process has just been paused.
// Raft only sees that time has passed without a response. If a peer is really down, raft logs that again later.
func NewPauseAware(to *slog.Logger, wasPaused func() bool) hclog.Logger {
	logger := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: "raft", Level: hclog.Off, Output: io.Discard})
	logger.RegisterSink(&sink{to: to.With("component", "raft"), wasPaused: wasPaused, warned: map[string]time.Time{}})
	return logger
}

// warningDedupWindow is how often the same trouble with the same peer is a warning. Raft tries several times a second.
const warningDedupWindow = time.Minute

// afterPause replaces the messages that a pause of this process can cause. An empty text drops the message. Raft's
// messages have no codes, so a test with real processes checks the wording of those about the lease.
var afterPause = map[string]string{
	"failed to contact quorum of nodes, stepping down": "this node was paused until its lease expired, stepping down",

	"failed to contact":                "",
	"failed to heartbeat to":           "",
	"failed to appendEntries to":       "",
	"failed to pipeline appendEntries": "",
}

type sink struct {
	to        *slog.Logger
	wasPaused func() bool

	mu sync.Mutex
	// warned is when there was a warning, by message and peer.
	warned map[string]time.Time
}

// Accept receives one message of raft's.
func (s *sink) Accept(_ string, level hclog.Level, message string, args ...any) {
	if replacement, ok := afterPause[message]; ok && s.wasPaused() {
		if replacement == "" {
			return
		}
		message = replacement
	}
	to := slogLevel(level)
	if to == slog.LevelWarn && s.repeats(message, args) {
		to = slog.LevelDebug
	}
	s.to.Log(context.Background(), to, message, plain(args)...) //nolint:forbidigo // hclog hands over no context
}

// repeats reports whether the same warning about the same peer was logged recently.
func (s *sink) repeats(message string, args []any) bool {
	peer := slices.IndexFunc(args, func(arg any) bool { return arg == "peer" || arg == "target" })
	if peer < 0 || peer+1 == len(args) {
		return false
	}
	message += fmt.Sprint(" ", args[peer+1])
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	maps.DeleteFunc(s.warned, func(_ string, at time.Time) bool { return now.Sub(at) >= warningDedupWindow })
	if _, known := s.warned[message]; known {
		return true
	}
	s.warned[message] = now
	return false
}

func slogLevel(level hclog.Level) slog.Level {
	switch {
	case level >= hclog.Error:
		// Most of Raft's errors only mean that a peer is unreachable.
		return slog.LevelWarn
	case level == hclog.Warn:
		return slog.LevelInfo
	default:
		return slog.LevelDebug
	}
}

// plain makes keys snake_case and values printable.
func plain(args []any) []any {
	out := make([]any, len(args))
	for i, arg := range args {
		switch value := arg.(type) {
		case string:
			if i%2 == 0 {
				arg = strings.NewReplacer("-", "_", " ", "_").Replace(value)
			}
		case hclog.Format:
			arg = formatted(value)
		}
		out[i] = arg
	}
	return out
}

func formatted(f hclog.Format) string {
	if len(f) == 0 {
		return ""
	}
	format, ok := f[0].(string)
	if !ok {
		return ""
	}
	return fmt.Sprintf(format, f[1:]...)
}
