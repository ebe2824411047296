package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// These are the exit codes. Scripts rely on them.
const (
	ExitDone     = 0
	ExitError    = 1
	ExitPending  = 2
	ExitTimeout  = 3
	ExitDenied   = 4
	ExitNoLeader = 5
	ExitUnknown  = 6
)

// These are errors of the command line itself.
var (
	// ErrPending means that there are changes, or that an approval is pending. The command has printed them.
	ErrPending = errors.New("pending")
	// ErrReported means that the command failed and has printed the reason.
	ErrReported = errors.New("failed")
	// ErrTimeout means that the outcome for which a command waits did not come in time.
	ErrTimeout = errors.New("timed out")
	// ErrUnfinished means that the outcome depends on something for which the command does not wait.
	ErrUnfinished = errors.New("not finished")
)

// exitRow pairs an error with its exit code.
type exitRow struct {
	err  error
	code int
}

// exitRows lists the errors with an exit code of their own. The first match counts, and all other errors exit with 1.
func exitRows() []exitRow {
	return []exitRow{
		{ErrPending, ExitPending},
		{client.ErrNoLeader, ExitNoLeader},
		{client.ErrUndecided, ExitUnknown},
		{ErrTimeout, ExitTimeout},
		{ErrUnfinished, ExitTimeout},
		{client.ErrTimeout, ExitTimeout},
		{context.DeadlineExceeded, ExitTimeout},
		{client.ErrUnreachable, ExitError},
		{client.ErrTrust, ExitError},
		{client.ErrCanceled, ExitError},
		{client.ErrFailed, ExitError},
		{client.ErrClosed, ExitError},
		{client.ErrGap, ExitError},
		{client.ErrConfig, ExitError},
		{ErrReported, ExitError},
		{context.Canceled, ExitError},
	}
}

// ExitCode returns the exit code for an error. An unknown outcome has priority over everything else in the error.
func ExitCode(err error) int {
	if err == nil {
		return ExitDone
	}
	if failure, ok := errors.AsType[*client.Error](err); ok {
		if failure.Outcome == client.Unknown {
			return ExitUnknown
		}
		if errors.Is(failure.Reason, client.ErrRefused) {
			return refusalCode(failure.GRPCStatus().Code())
		}
	}
	if exit, ok := errors.AsType[ProgramExit](err); ok {
		return int(exit)
	}
	for _, row := range exitRows() {
		if errors.Is(err, row.err) {
			return row.code
		}
	}
	if st, ok := status.FromError(err); ok {
		return refusalCode(st.Code())
	}
	return ExitError
}

// refusalCode returns the exit code for a refusal by the cluster.
func refusalCode(code codes.Code) int {
	switch code {
	case codes.OK:
		return ExitDone
	case codes.PermissionDenied, codes.Unauthenticated:
		return ExitDenied
	case codes.DeadlineExceeded:
		return ExitTimeout
	case codes.Unavailable:
		return ExitNoLeader
	case codes.Unknown:
		return ExitUnknown
	}
	return ExitError
}

// Incomplete wraps the error of a command that is half done. The message says what is done and what failed. Use it
// instead of fmt.Errorf if the cause may be a *client.Error, whose other wrappers Report does not print.
func Incomplete(cause error, format string, args ...any) error {
	return &incompleteError{message: fmt.Sprintf(format, args...), cause: cause}
}

type incompleteError struct {
	message string
	cause   error
}

func (e *incompleteError) Error() string { return e.message + ": " + client.Message(e.cause) }

func (e *incompleteError) Unwrap() error { return e.cause }

// Report prints an error on stderr, and what to do about it.
func (s *Session) Report(err error) {
	if err == nil || errors.Is(err, ErrPending) || errors.Is(err, ErrReported) {
		return
	}
	if _, isBare := err.(ProgramExit); isBare { //nolint:errorlint // the program has said why, whereas a wrapper has more to say
		return
	}
	message := client.Message(err)
	if incomplete, ok := errors.AsType[*incompleteError](err); ok {
		message = incomplete.Error()
	}
	fmt.Fprintf(s.Err, "Error: %s\n", message)
	lines := hints(err, strings.Join(s.resolved.Addresses, ","))
	if hint := s.ProxyHint(err); hint != "" {
		lines = append([]string{hint}, lines...)
	}
	for _, hint := range lines {
		fmt.Fprintf(s.Err, "%s\n", hint)
	}
}

// hints returns the next steps after an error.
func hints(err error, address string) []string {
	if usage, ok := errors.AsType[*UsageError](err); ok {
		return usage.hints()
	}
	failure, ok := errors.AsType[*client.Error](err)
	if !ok {
		return nil
	}
	var lines []string
	for _, violation := range violations(failure) {
		lines = append(lines, "  "+violation)
	}
	switch {
	case errors.Is(err, client.ErrUndecided):
		// The same request cannot find out the outcome. The message says what to do.
	case failure.Outcome == client.Unknown && failure.RequestID != "":
		lines = append(lines, "Run the same command again with --request-id "+failure.RequestID+" to learn the outcome; it is executed at most once.")
	case errors.Is(err, client.ErrTrust):
		// A node runs there, and the message says what to do.
	case errors.Is(err, client.ErrUnreachable):
		lines = append(lines, fmt.Sprintf("Tried %s. Is a node running there? Name others with --address or %s; 'honua dev' starts a cluster here.",
			address, connection.EnvAddress))
	}
	if errors.Is(err, client.ErrNoLeader) {
		lines = append(lines, "A majority of the voters has to run and reach each other; 'honua status --stale' shows what a node knows.")
	}
	return lines
}
