package main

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
	exitDone     = 0
	exitError    = 1
	exitPending  = 2
	exitTimeout  = 3
	exitDenied   = 4
	exitNoLeader = 5
	exitUnknown  = 6
)

// These are errors of the command line itself.
var (
	// errPending means that there are changes, or that an approval is pending. The command has printed them.
	errPending = errors.New("pending")
	// errSaid means that the command failed and has printed the reason.
	errSaid = errors.New("failed")
	// errTimeout means that the outcome for which a command waits did not come in time.
	errTimeout = errors.New("timed out")
)

// exitRow pairs an error with its exit code.
type exitRow struct {
	err  error
	code int
}

// exitRows lists the errors with an exit code of their own. The first match counts, and all other errors exit with 1.
func exitRows() []exitRow {
	return []exitRow{
		{errPending, exitPending},
		{client.ErrNoLeader, exitNoLeader},
		{client.ErrUndecided, exitUnknown},
		{errTimeout, exitTimeout},
		{client.ErrTimeout, exitTimeout},
		{context.DeadlineExceeded, exitTimeout},
		{client.ErrUnreachable, exitError},
		{client.ErrTrust, exitError},
		{client.ErrCanceled, exitError},
		{client.ErrFailed, exitError},
		{client.ErrClosed, exitError},
		{client.ErrGap, exitError},
		{client.ErrConfig, exitError},
		{errSaid, exitError},
		{context.Canceled, exitError},
	}
}

// exitCode returns the exit code for an error. An unknown outcome has priority over everything else in the error.
func exitCode(err error) int {
	if err == nil {
		return exitDone
	}
	var failure *client.Error
	if errors.As(err, &failure) {
		if failure.Outcome == client.Unknown {
			return exitUnknown
		}
		if errors.Is(failure.Reason, client.ErrRefused) {
			return refusalCode(failure.GRPCStatus().Code())
		}
	}
	for _, row := range exitRows() {
		if errors.Is(err, row.err) {
			return row.code
		}
	}
	if st, ok := status.FromError(err); ok {
		return refusalCode(st.Code())
	}
	return exitError
}

// refusalCode returns the exit code for a refusal by the cluster.
func refusalCode(code codes.Code) int {
	switch code {
	case codes.OK:
		return exitDone
	case codes.PermissionDenied, codes.Unauthenticated:
		return exitDenied
	case codes.DeadlineExceeded:
		return exitTimeout
	case codes.Unavailable:
		return exitNoLeader
	case codes.Unknown:
		return exitUnknown
	}
	return exitError
}

// report prints an error on stderr, and what to do about it.
func (s *session) report(err error) {
	if err == nil || errors.Is(err, errPending) || errors.Is(err, errSaid) {
		return
	}
	fmt.Fprintf(s.err, "Error: %s\n", client.Message(err))
	for _, hint := range hints(err, strings.Join(s.resolved.Addresses, ",")) {
		fmt.Fprintf(s.err, "%s\n", hint)
	}
}

// hints returns the next steps after an error.
func hints(err error, address string) []string {
	var usage *usageError
	if errors.As(err, &usage) {
		return usage.hints()
	}
	var failure *client.Error
	if !errors.As(err, &failure) {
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
	case errors.Is(err, client.ErrNoLeader):
		lines = append(lines, "A majority of the voters has to run and reach each other; 'honua status --stale' shows what a node knows.")
	}
	return lines
}
