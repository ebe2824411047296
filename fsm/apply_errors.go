package fsm

import (
	"errors"
	"fmt"
)

// Class is why a command was refused. It is stable: callers and remembered
// results rely on its spelling.
type Class string

// The classes of refusals; each maps to one gRPC code and one exit code.
const (
	ClassInvalid      Class = "invalid_argument"
	ClassNotFound     Class = "not_found"
	ClassPrecondition Class = "failed_precondition"
	ClassAborted      Class = "aborted"
	ClassDenied       Class = "permission_denied"
	ClassExhausted    Class = "resource_exhausted"
	ClassOutOfRange   Class = "out_of_range"
	ClassExists       Class = "already_exists"
)

// Refusal is the result of a command that the state machine did not execute. The state records only the request.
type Refusal struct {
	Class  Class
	Reason Code
	// Message says what is wrong and what to do, for a person.
	Message string
}

// Error returns the message.
func (r *Refusal) Error() string { return r.Message }

// Answers reports whether the refusal is final for the request id: the request
// is not executed now, and was not executed before (I3).
func (r *Refusal) Answers() bool {
	return r.Reason != CodeRequestTooOld && r.Reason != CodeRequestFromFuture
}

func refuse(class Class, reason Code, format string, args ...any) error {
	return &Refusal{Class: class, Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// AsRefusal returns the refusal in an error's chain, or nil.
func AsRefusal(err error) *Refusal {
	if refusal, ok := errors.AsType[*Refusal](err); ok {
		return refusal
	}
	return nil
}

// FatalError is an entry that this node must not skip: applying anything after
// it would make it differ from the others. The node halts.
type FatalError struct {
	Index  uint64
	Reason string
}

// Error names the index and the reason, as an operator needs them for a repair.
func (e *FatalError) Error() string {
	return fmt.Sprintf("log entry %d cannot be applied: %s", e.Index, e.Reason)
}

// Errors of reading a snapshot.
var (
	ErrSnapshotDamaged = errors.New("the snapshot is damaged")
	ErrSnapshotFormat  = errors.New("the snapshot's format is not known")
)
