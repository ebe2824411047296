package gitsync

import (
	"fmt"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// Kind says what the caller should do about an error.
type Kind = failure.Kind

const (
	// Transient errors may pass by themselves: back off and try again.
	Transient = failure.Transient
	// Content errors belong to one commit: trying again gives the same result.
	Content = failure.Content
	// Configuration errors need an operator; trying again (slowly) is harmless.
	Configuration = failure.Configuration
)

// The ways in which this package fails. Every error that it returns wraps one of them
// or a context error.
var (
	// ErrConfig means that the settings are wrong or name something that does not exist.
	ErrConfig = failure.ErrConfig
	// ErrAuth means that the server does not accept the credentials.
	ErrAuth = failure.ErrAuth
	// ErrHostKey means that the SSH server's key is unknown or has changed.
	ErrHostKey = failure.ErrHostKey
	// ErrRedirect means that the server points to another host, which is never followed.
	ErrRedirect = failure.ErrRedirect
	// ErrUnsupported means that the repository uses a format that cannot be read.
	ErrUnsupported = failure.ErrUnsupported
	// ErrUnavailable means that the repository cannot be reached or returns an error.
	ErrUnavailable = failure.ErrUnavailable
	// ErrGarbage means that the server's response violates the protocol.
	ErrGarbage = failure.ErrGarbage
	// ErrEmptyRepository means that the repository exists and has no branch at all.
	ErrEmptyRepository = failure.ErrEmptyRepository
	// ErrBranchNotFound means that the repository has branches, but not this one.
	ErrBranchNotFound = failure.ErrBranchNotFound
	// ErrTagNotFound means that no tag matches Config.Tag.
	ErrTagNotFound = failure.ErrTagNotFound
	// ErrCommitNotFound means that the commit is not in the repository (any more).
	ErrCommitNotFound = failure.ErrCommitNotFound
	// ErrMissingObject means that an object that a commit refers to does not exist.
	ErrMissingObject = failure.ErrMissingObject
	// ErrDamaged means that an object or a pack cannot be read, or does not match its hash.
	ErrDamaged = failure.ErrDamaged
	// ErrTimeout means that fetching and reading took longer than Limits.FetchTimeout allows.
	ErrTimeout = failure.ErrTimeout
	// ErrMemory means that fetching and reading needed more than Limits.FetchMemoryBytes.
	ErrMemory = failure.ErrMemory
	// ErrTransferSize means that the server sent more than Limits allow.
	ErrTransferSize = failure.ErrTransferSize
	// ErrWorker means that the child process exited without a result.
	ErrWorker = failure.ErrWorker
	// ErrStorage means that the mirror's directory or the DataStore cannot be read or written.
	ErrStorage = failure.ErrStorage
	// ErrKeys means that the files that say who may sign commits cannot be used.
	ErrKeys = failure.ErrKeys
	// ErrRejectedTree means that a commit holds something that is refused; see RejectedTreeError.
	ErrRejectedTree = failure.ErrRejectedTree
)

// Code returns the stable code of an error of this package, such as "branch_not_found";
// "internal" for any other error, "" for nil.
func Code(err error) string { return failure.Code(err) }

// KindOf returns what to do about err; Transient for errors of other origin.
func KindOf(err error) Kind { return failure.KindOf(err) }

// RejectedTreeError names the path that makes a commit unacceptable. It wraps ErrRejectedTree.
type RejectedTreeError struct {
	// Path is relative to the repository's root, quoted if it is not printable.
	Path string
	// Reason is a human-readable clause, such as "is a symbolic link".
	Reason string
}

// Error returns "<path>: <reason>".
func (e *RejectedTreeError) Error() string { return fmt.Sprintf("%s: %s", e.Path, e.Reason) }

// Unwrap returns ErrRejectedTree.
func (e *RejectedTreeError) Unwrap() error { return ErrRejectedTree }
