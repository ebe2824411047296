package datadir

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestChecksAreRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w Watcher
		checks := 0
		count := func() error {
			checks++
			return nil
		}
		w.CheckIfDue(time.Minute, count)
		time.Sleep(time.Minute)
		w.CheckIfDue(time.Minute, count)
		if checks != 1 {
			t.Errorf("%d checks within the interval, want 1", checks)
		}
		time.Sleep(time.Second)
		w.CheckIfDue(time.Minute, count)
		must(t, w.Check(count))
		if checks != 3 {
			t.Errorf("%d checks after the interval and a forced check, want 3", checks)
		}
	})
}

func TestRequestsDoNotWaitForACheckInProgress(t *testing.T) {
	var w Watcher
	broken := errors.New("broken")
	err := w.Check(func() error {
		w.CheckIfDue(0, func() error {
			t.Error("two checks ran at once")
			return nil
		})
		return broken
	})
	if !errors.Is(err, broken) {
		t.Errorf("Check returned %v", err)
	}
}

func TestOnlyAChangedErrorIsANewProblem(t *testing.T) {
	missing := errors.New("missing")
	invalid := errors.New("invalid")
	for _, test := range []struct {
		err, previous error
		want          bool
	}{
		{nil, nil, false}, {nil, missing, false}, {missing, nil, true}, {missing, invalid, true}, {missing, errors.New("missing"), false},
	} {
		if got := IsNewProblem(test.err, test.previous); got != test.want {
			t.Errorf("IsNewProblem(%v, %v) = %t", test.err, test.previous, got)
		}
	}
}
