package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/fsm"
)

// The result for the caller depends on all attempts, not only on the last one (I3). After an attempt with an unknown
// outcome, even a final refusal of a later attempt does not prove that the first one was not executed.
func TestWhatSeveralAttemptsComeTo(t *testing.T) {
	unknown := failure.UnknownOutcome(errors.New("the connection broke"))
	for _, test := range []struct {
		name string
		// attempts has the result of each attempt; the last one is repeated until the time is over.
		attempts []error
		// once means that the command has no request id and cannot be repeated.
		once bool
		want error
		// executed means that the command may have been executed, so that the error must not deny it.
		executed bool
		limit    int
	}{
		{name: "at once", attempts: []error{nil}, limit: 1},
		{name: "at the next leader", attempts: []error{ErrNotLeader, ErrNoLeader, ErrStopping, nil}, limit: 4},
		{name: "answered when repeated", attempts: []error{unknown, ErrNotLeader, unknown, nil}, limit: 4},
		{name: "cannot be repeated", attempts: []error{unknown, nil}, once: true, want: ErrUnknownOutcome, executed: true, limit: 1},
		{name: "cannot be repeated, and another leader has it", attempts: []error{ErrNotLeader, nil}, once: true, limit: 2},
		{name: "no leader any more", attempts: []error{unknown, ErrNoLeader}, want: ErrUnknownOutcome, executed: true},
		{name: "never a leader", attempts: []error{ErrNotLeader, ErrNoLeader}, want: ErrNoLeader},
		{name: "refused", attempts: []error{ErrNotLeader, ErrTooLarge, nil}, want: ErrTooLarge, limit: 2},
		{name: "too large, after doubt", attempts: []error{unknown, ErrTooLarge, nil}, want: ErrTooLarge, executed: true, limit: 2},
		{name: "unapplicable, after doubt", attempts: []error{unknown, ErrNotLeader, ErrUnapplicable}, want: ErrUnapplicable, executed: true, limit: 3},
		{name: "overloaded, after doubt", attempts: []error{unknown, ErrOverloaded}, want: ErrOverloaded, executed: true, limit: 2},
		{name: "denied, after doubt", attempts: []error{unknown, ErrDenied}, want: ErrDenied, executed: true, limit: 2},
		{name: "halted, after doubt", attempts: []error{unknown, ErrHalted}, want: ErrHalted, executed: true, limit: 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				node := l.machine("a").start().node
				ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
				defer cancel()
				made := 0
				_, err := node.proposeAnywhere(ctx, !test.once, func(context.Context) (fsm.Result, error) {
					made++
					if outcome := test.attempts[min(made, len(test.attempts))-1]; outcome != nil {
						return fsm.Result{}, fmt.Errorf("attempt %d: %w", made, outcome)
					}
					return fsm.Result{Index: uint64(made)}, nil
				})
				if !errors.Is(err, test.want) || errors.Is(err, ErrUnknownOutcome) != test.executed || NotExecuted(err) != (err != nil && !test.executed) {
					l.t.Errorf("%v; not executed: %v", err, NotExecuted(err))
				}
				if test.limit > 0 && made != test.limit {
					l.t.Errorf("%d attempts were made, not %d", made, test.limit)
				}
			})
		})
	}
}
