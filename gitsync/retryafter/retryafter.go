// Package retryafter makes all requests to a Git repository obey one Retry-After.
//
// A node reaches its repository through several mirrors: one for each branch, and one for each check of its access. They
// share a Tracker, which travels in the context of their requests.
package retryafter

import (
	"context"
	"sync"
	"time"
)

// Pause is a Git server's demand not to be asked again before a certain time.
type Pause struct {
	// Text describes the server's response. It is the error message of the requests that are held back.
	Text  string
	Until time.Time
}

// Active reports whether the pause has yet to expire. The zero Pause has expired.
func (p Pause) Active() bool { return time.Now().Before(p.Until) }

// Tracker remembers the pause that expires last. It is safe for concurrent use, and its zero value has no pause.
type Tracker struct {
	mu    sync.Mutex
	pause Pause
	// ended is the last pause that End cut short.
	ended Pause
}

// Extend records a pause, unless the current one lasts longer.
func (t *Tracker) Extend(pause Pause) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if pause.Until.After(t.pause.Until) {
		t.pause = pause
	}
}

// End ends the pause, because the server has turned out to work.
func (t *Tracker) End() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pause.Active() {
		t.ended = t.pause
		t.pause = Pause{}
	}
}

// EndedEarly reports whether there is no pause only because of End. Other nodes may then still obey it.
func (t *Tracker) EndedEarly() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.ended.Active() && !t.pause.Active()
}

// Current returns the recorded pause, which may have expired.
func (t *Tracker) Current() Pause {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.pause
}

type contextKey struct{}

// NewContext returns a context whose Git requests obey and extend the pause of t.
func NewContext(ctx context.Context, t *Tracker) context.Context {
	return context.WithValue(ctx, contextKey{}, t)
}

// FromContext returns the Tracker of a context, or nil.
func FromContext(ctx context.Context) *Tracker {
	t, _ := ctx.Value(contextKey{}).(*Tracker)
	return t
}
