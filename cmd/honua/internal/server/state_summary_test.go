package server

import (
	"testing"
	"time"
)

func TestInstant(t *testing.T) {
	if got := instant(0); got != "" {
		t.Errorf("never is %q", got)
	}
	if got := instant(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC).UnixMilli()); got != "2026-01-02T03:04:05Z" {
		t.Errorf("an instant is %q", got)
	}
}
