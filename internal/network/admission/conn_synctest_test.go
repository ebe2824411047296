package admission

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// I33: a long turn keeps the next request off the CPU only while its own request computes.
func TestLongTurnEndsWhenTheRequestWaits(t *testing.T) {
	read := func(c *Conn) { _, _ = c.Read(make([]byte, 1)) }
	for name, test := range map[string]struct {
		step func(context.Context, *Conn)
		want time.Duration
	}{
		"the next row":          {func(ctx context.Context, _ *Conn) { PaceLong(ctx) }, longTurnLength},
		"a write to the client": {func(ctx context.Context, _ *Conn) { Pace(ctx) }, 0},
		"a statement":           {func(_ context.Context, c *Conn) { _, _ = c.Write(nil) }, 0},
		"a read that blocks":    {func(_ context.Context, c *Conn) { read(c) }, turnLength},
		"a read of waiting data": {func(_ context.Context, c *Conn) {
			c.Reader = strings.NewReader("row")
			read(c)
		}, longTurnLength},
		"another user's statement": {func(_ context.Context, c *Conn) {
			c.Detach()
			_, _ = c.Write(nil)
		}, longTurnLength},
	} {
		synctest.Test(t, func(t *testing.T) {
			g := NewCPUQueue(2, 1, &Stats{})
			first := enter(t, g, "layer")
			second := enter(t, g, "layer")
			silent, _ := io.Pipe()
			defer silent.Close()
			conn := &Conn{Reader: silent, Writer: io.Discard}
			conn.Attach(first)
			PaceLong(first)
			go test.step(first, conn)
			synctest.Wait()

			begun := time.Now()
			slots := NewLimiter(Limits{Total: 1, PerClient: 1, PerResource: 1})
			err := Compute(slots.Defer(second, "layer"), func() error { return nil })
			if waited := time.Since(begun); err != nil || waited != test.want {
				t.Errorf("during %s, the next request waited for %v, want %v (%v)", name, waited, test.want, err)
			}
		})
	}
}
