package registry

import "context"

// lanes limits background queries. Slow ones have a queue of their own, so that they never delay quick ones.
type lanes struct{ quick, slow chan struct{} }

func newLanes(width int) lanes {
	return lanes{quick: make(chan struct{}, width), slow: make(chan struct{}, width)}
}

// acquire waits for a free slot. After a success, the caller must call release.
func (l lanes) acquire(ctx context.Context, slow bool) (release func(), err error) {
	lane := l.quick
	if slow {
		lane = l.slow
	}
	select {
	case lane <- struct{}{}:
		return func() { <-lane }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
