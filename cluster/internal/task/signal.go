package task

import (
	"context"
	"sync"
	"time"
)

// Signal wakes everyone who waits for something to change.
type Signal struct {
	mu sync.Mutex
	ch chan struct{}
}

// Changed returns a channel that the next Notify closes. Call it before reading the condition, or a change can be missed.
func (s *Signal) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch == nil {
		s.ch = make(chan struct{})
	}
	return s.ch
}

// Notify wakes all waiters.
func (s *Signal) Notify() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ch != nil {
		close(s.ch)
		s.ch = nil
	}
}

// Await waits until a channel is closed or a timeout expires. It returns false if the context has ended.
func Await(ctx context.Context, closed <-chan struct{}, timeout time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-closed:
	case <-time.After(timeout):
	}
	return ctx.Err() == nil
}
