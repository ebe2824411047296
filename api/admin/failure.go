package admin

import (
	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
)

// Failure is the reason why a call fails. Each has one row in the table of failures.
type Failure string

// The classes of refusals of the state machine. This package also uses them for its own refusals.
const (
	Invalid      = Failure(fsm.ClassInvalid)
	NotFound     = Failure(fsm.ClassNotFound)
	Precondition = Failure(fsm.ClassPrecondition)
	Aborted      = Failure(fsm.ClassAborted)
	Denied       = Failure(fsm.ClassDenied)
	Exhausted    = Failure(fsm.ClassExhausted)
	OutOfRange   = Failure(fsm.ClassOutOfRange)
	Exists       = Failure(fsm.ClassExists)
)

// The failures before a command reaches the state machine. Config.Classify returns them.
const (
	// NoQuorum means that there is no leader, or that it has no majority.
	NoQuorum Failure = "no_quorum"
	// Overloaded means that the leader accepts no more commands at the moment.
	Overloaded Failure = "overloaded"
	// TooLarge means that the command does not fit into a log entry.
	TooLarge Failure = "too_large"
	// UnknownOutcome means that the command may have been executed.
	UnknownOutcome Failure = "unknown_outcome"
	// UnknownNode means that the raft configuration does not have the node.
	UnknownNode Failure = "unknown_node"
	// MembershipRefused means that the raft configuration does not allow the change, such as removing the last voter.
	MembershipRefused Failure = "membership_refused"
	// Unapplicable means that the leader tried the command beforehand and found that no node could apply it.
	Unapplicable Failure = "unapplicable"
	// Halted means that this node no longer applies log entries.
	Halted Failure = "halted"
)

// The failures that the server itself decides.
const (
	Unauthenticated Failure = "unauthenticated"
	// Draining means that this node is stopping. Another node can serve the call.
	Draining  Failure = "draining"
	Deadline  Failure = "deadline_exceeded"
	Cancelled Failure = "cancelled"
	Internal  Failure = "internal"
)

// verdict is one row of the table of failures.
type verdict struct {
	code codes.Code
	// notExecuted means that nothing was changed for certain (I3).
	notExecuted bool
}

// failures is the table from each failure to what a client sees.
var failures = map[Failure]verdict{
	Invalid:      {codes.InvalidArgument, true},
	NotFound:     {codes.NotFound, true},
	Precondition: {codes.FailedPrecondition, true},
	Aborted:      {codes.Aborted, true},
	Denied:       {codes.PermissionDenied, true},
	Exhausted:    {codes.ResourceExhausted, true},
	OutOfRange:   {codes.OutOfRange, true},
	Exists:       {codes.AlreadyExists, true},

	NoQuorum:          {codes.Unavailable, true},
	Overloaded:        {codes.ResourceExhausted, true},
	TooLarge:          {codes.InvalidArgument, true},
	UnknownOutcome:    {codes.Unknown, false},
	UnknownNode:       {codes.NotFound, true},
	MembershipRefused: {codes.FailedPrecondition, true},
	Unapplicable:      {codes.Internal, true},
	Halted:            {codes.Unavailable, true},

	Unauthenticated: {codes.Unauthenticated, true},
	Draining:        {codes.Unavailable, true},
	Deadline:        {codes.DeadlineExceeded, false},
	Cancelled:       {codes.Canceled, false},
	Internal:        {codes.Internal, false},
}
