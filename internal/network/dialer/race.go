package dialer

import (
	"context"
	"time"
)

// stagger is the head start that an attempt to connect has over the next one, as RFC 8305 recommends.
const stagger = 250 * time.Millisecond

// Race connects to one of the targets, which must not be empty. It starts with the first, and adds the next one after
// stagger or a failure. It returns the first connection, and passes later ones to discard. If all attempts fail, it
// returns the first error. connect must return soon after its context has ended.
func Race[Target, Conn any](
	ctx context.Context, targets []Target, connect func(context.Context, Target) (Conn, error), discard func(Conn),
) (Conn, error) {
	type attempt struct {
		conn Conn
		err  error
	}
	ctx, cancel := context.WithCancel(ctx)
	results := make(chan attempt)
	running := 0
	defer func() {
		cancel()
		for range running {
			if late := <-results; late.err == nil {
				discard(late.conn)
			}
		}
	}()

	var failed attempt
	for next := 0; next < len(targets) || running > 0; next++ {
		var headStart <-chan time.Time
		if next < len(targets) {
			running++
			headStart = time.After(stagger)
			go func(target Target) {
				conn, err := connect(ctx, target)
				results <- attempt{conn, err}
			}(targets[next])
		}
		select {
		case <-headStart:
		case result := <-results:
			running--
			if result.err == nil {
				return result.conn, nil
			}
			if failed.err == nil {
				failed = result
			}
		}
	}
	return failed.conn, failed.err
}
