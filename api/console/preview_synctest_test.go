package console

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestPreviewsThatNobodyUsesAreReleased(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &Handler{config: Config{Preview: newBuilder(t), Logger: slog.New(slog.DiscardHandler)}}
		build := func(id string) {
			if _, err := h.build(t.Context(), id, nil); err != nil {
				t.Fatal(err)
			}
		}
		keeps := func(after time.Duration, want ...string) {
			t.Helper()
			synctest.Sleep(after)
			h.previews.mu.Lock()
			defer h.previews.mu.Unlock()
			if !slices.EqualFunc(h.previews.entries, want, func(p *preview, id string) bool { return p.deployment == id }) {
				t.Errorf("%d previews, want %q", len(h.previews.entries), want)
			}
		}
		build("used")
		build("unused")
		time.Sleep(previewAge / 2)
		h.previews.find("used", nil)
		keeps(0, "unused", "used")
		keeps(previewAge/2, "used")
		build("later")
		keeps(previewAge/2, "later")
		keeps(previewAge / 2)
		build("again")
		keeps(previewAge)
		h.Close()
		build("after the end")
		keeps(0)
	})
}
