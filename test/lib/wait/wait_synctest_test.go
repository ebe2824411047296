package wait

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// fatalRecorder ends the goroutine as a failing test does.
type fatalRecorder struct {
	testing.TB
	failed bool
}

func (r *fatalRecorder) Fatalf(string, ...any) {
	r.failed = true
	runtime.Goexit()
}

func TestWaitsFailAtTheLimit(t *testing.T) {
	for name, wait := range map[string]func(testing.TB, time.Duration){
		"Receive": func(t testing.TB, needed time.Duration) { Receive(t, time.After(needed)) },
		"Until": func(t testing.TB, needed time.Duration) {
			begun := time.Now()
			Until(t, "the time has passed", func() bool { return time.Since(begun) >= needed })
		},
	} {
		for _, needed := range []time.Duration{time.Second, 2 * Limit} {
			synctest.Test(t, func(t *testing.T) {
				recorder := &fatalRecorder{TB: t}
				done := make(chan struct{})
				go func() {
					defer close(done)
					wait(recorder, needed)
				}()
				<-done
				if recorder.failed != (needed > Limit) {
					t.Errorf("%s for %v: failed is %t", name, needed, recorder.failed)
				}
			})
		}
	}
}
