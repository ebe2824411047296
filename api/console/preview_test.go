package console

import (
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// A request that still has a preview must not use its data sources after they were closed.
func TestReleasedPreviewsShowNothing(t *testing.T) {
	b := newBuilder(t)
	built, _, err := b.Preview(t.Context(), "production-1")
	if err != nil {
		t.Fatal(err)
	}
	preview := &preview{catalog: built}
	_, release, ok := preview.Current("")
	if !ok {
		t.Fatal("a new preview shows nothing")
	}
	release()
	built.Release()
	if _, _, ok := preview.Current(""); ok {
		t.Error("a preview that was released is used")
	}
}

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
			time.Sleep(after)
			synctest.Wait()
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
