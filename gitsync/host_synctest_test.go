package gitsync

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestProgressExtendsTheTimeUpToALimit(t *testing.T) {
	for steps, want := range map[int]time.Duration{0: time.Minute, 10: 6 * time.Minute, 1000: 30 * time.Minute} {
		synctest.Test(t, func(t *testing.T) {
			var c caller
			begun := time.Now()
			ctx, stop := c.watch(t.Context(), time.Minute)
			defer stop()
			for i := 0; i < steps && ctx.Err() == nil; i++ {
				synctest.Sleep(30 * time.Second)
				c.progress(0)
			}
			<-ctx.Done()
			if time.Since(begun) != want || !errors.Is(context.Cause(ctx), ErrTimeout) {
				t.Errorf("%d steps: %v after %s", steps, context.Cause(ctx), time.Since(begun))
			}
		})
	}
}
