// Package wait gives the waits of tests a deadline, so that a defect fails one test at the line where it waits.
package wait

import (
	"testing"
	"time"
)

// Limit is far longer than any wait takes on a busy machine, and far shorter than the timeout of go test.
const Limit = 2 * time.Minute

// Receive returns the next value of a channel, or the zero value if it is closed. Call it from the test's goroutine.
func Receive[T any](t testing.TB, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(Limit):
		t.Fatalf("nothing was received within %v", Limit)
	}
	return value
}

// Until polls a condition until it holds. Call it from the test's goroutine.
func Until(t testing.TB, what string, holds func() bool) {
	t.Helper()
	deadline := time.Now().Add(Limit)
	for !holds() {
		if time.Now().After(deadline) {
			t.Fatalf("not within %v: %s", Limit, what)
		}
		<-time.After(time.Millisecond)
	}
}

// Done calls a function that blocks, such as the method Wait of a sync.WaitGroup, and fails the test if it does not return.
func Done(t testing.TB, blocking func()) {
	t.Helper()
	DoneWithin(t, Limit, blocking)
}

// DoneWithin is Done for bulk work that may need longer than Limit.
func DoneWithin(t testing.TB, limit time.Duration, blocking func()) {
	t.Helper()
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		blocking()
	}()
	select {
	case <-returned:
	case <-time.After(limit):
		t.Errorf("goroutines did not exit within %v", limit)
	}
}
