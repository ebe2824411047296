package cli

import (
	"context"
	"errors"
	"fmt"
)

// ErrSettled ends a watch when the expected state is reached.
var ErrSettled = errors.New("settled")

// WatchError returns the error to report when a command stops watching some work, such as a deployment. `err` is why
// the command stopped, and `state` describes how far the work had got. After an interrupt or a timeout, the message
// includes `state` and says that the work continues.
func WatchError(ctx context.Context, s *Session, err error, state string) error {
	return WaitError(ctx, s, err, state+", and it continues")
}

// WaitError is like WatchError, but does not say that the work continues. It is for commands that wait for work that
// might not have started.
func WaitError(ctx context.Context, s *Session, err error, state string) error {
	switch {
	case err == nil, errors.Is(err, ErrSettled):
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("interrupted: %s: %w", state, ctx.Err())
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("%w after %s: %s", ErrTimeout, s.Flags.ForOutcome(), state)
	}
	return err
}
