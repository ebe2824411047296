package cli

import (
	"context"
	"errors"
	"fmt"
)

// ErrSettled ends a watch when the expected state is reached.
var ErrSettled = errors.New("settled")

// WatchError converts the end of a watch to the error that decides the exit code. state describes the last state of work
// that goes on without the command, for the message.
func WatchError(ctx context.Context, s *Session, err error, state string) error {
	return WaitError(ctx, s, err, state+", and it continues")
}

// WaitError is WatchError for a wait during which there may be no work at all.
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
