// Package failure defines the errors of reading a repository, each with a machine-readable code and a kind that tells
// the caller how to react.
package failure

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

// Kind says what the caller should do about an error.
type Kind int

const (
	// Transient errors may pass by themselves: back off and try again.
	Transient Kind = iota
	// Content errors belong to one commit: trying again gives the same result.
	Content
	// Configuration errors need an operator; trying again (slowly) is harmless.
	Configuration
)

// String returns the kind in lower case.
func (k Kind) String() string {
	switch k {
	case Content:
		return "content"
	case Configuration:
		return "configuration"
	default:
		return "transient"
	}
}

// failure is a sentinel error with a message, a code and a kind.
type failure struct {
	code string
	kind Kind
	text string
}

func (f *failure) Error() string { return f.text }

// The ways in which reading a repository fails. Package gitsync describes them.
var (
	ErrConfig          error = &failure{"invalid_config", Configuration, "invalid repository configuration"}
	ErrAuth            error = &failure{"authentication_failed", Configuration, "the Git server refused the credentials"}
	ErrHostKey         error = &failure{"host_key_refused", Configuration, "the SSH server's host key is not trusted"}
	ErrRedirect        error = &failure{"redirect_refused", Configuration, "refused a redirect to another host"}
	ErrUnsupported     error = &failure{"unsupported_repository", Configuration, "unsupported repository format"}
	ErrUnavailable     error = &failure{"repository_unavailable", Transient, "the repository is unavailable"}
	ErrGarbage         error = &failure{"garbage_answer", Transient, "the Git server sent an invalid response"}
	ErrEmptyRepository error = &failure{"empty_repository", Transient, "the repository is empty"}
	ErrBranchNotFound  error = &failure{"branch_not_found", Transient, "branch not found"}
	ErrTagNotFound     error = &failure{"tag_not_found", Transient, "tag not found"}
	ErrCommitNotFound  error = &failure{"commit_not_found", Transient, "commit not found"}
	ErrMissingObject   error = &failure{"missing_object", Transient, "an object is missing"}
	ErrDamaged         error = &failure{"damaged_object", Transient, "the object store is damaged"}
	ErrTimeout         error = &failure{"fetch_timeout", Transient, "fetching took too long"}
	ErrMemory          error = &failure{"fetch_memory", Transient, "fetching needed too much memory"}
	ErrTransferSize    error = &failure{"transfer_too_large", Transient, "the Git server sent too much"}
	ErrWorker          error = &failure{"worker_failed", Transient, "the fetch process failed"}
	ErrStorage         error = &failure{"mirror_storage", Transient, "the mirror cannot be stored"}
	ErrKeys            error = &failure{"verification_keys", Configuration, "signatures cannot be checked"}
	ErrRejectedTree    error = &failure{"rejected_tree", Content, "the commit is refused"}
)

// All lists all failures, to find one by its code.
func All() []error {
	return []error{
		ErrConfig, ErrAuth, ErrHostKey, ErrRedirect, ErrUnsupported, ErrUnavailable, ErrGarbage,
		ErrEmptyRepository, ErrBranchNotFound, ErrTagNotFound, ErrCommitNotFound, ErrMissingObject, ErrDamaged,
		ErrTimeout, ErrMemory, ErrTransferSize, ErrWorker, ErrStorage, ErrKeys, ErrRejectedTree,
	}
}

// Code returns the stable code of an error that wraps one of these, such as "branch_not_found";
// "internal" for any other error, "" for nil.
func Code(err error) string {
	if err == nil {
		return ""
	}
	if f, ok := errors.AsType[*failure](err); ok {
		return f.code
	}
	return "internal"
}

// KindOf returns what to do about err; Transient for errors of other origin.
func KindOf(err error) Kind {
	if f, ok := errors.AsType[*failure](err); ok {
		return f.kind
	}
	return Transient
}

// Known reports whether an error wraps one of these.
func Known(err error) bool {
	_, ok := errors.AsType[*failure](err)
	return ok
}

// WaitError is ErrUnavailable with a Retry-After.
type WaitError struct {
	Text  string
	Until time.Time
}

// Error returns the text.
func (e *WaitError) Error() string { return e.Text }

// Unwrap returns ErrUnavailable.
func (e *WaitError) Unwrap() error { return ErrUnavailable }

// NoBranch is ErrBranchNotFound with branches that exist: some of their names, and how many there are.
func NoBranch(names []string, count int) error {
	list := untrusted.Printable(strings.Join(names, ", "))
	if count > len(names) {
		return fmt.Errorf("%w; the repository has %d others, such as %s", ErrBranchNotFound, count, list)
	}
	return fmt.Errorf("%w; the repository has %s", ErrBranchNotFound, list)
}

// ErrSHA256 is the ErrUnsupported of a repository with SHA-256 object names.
var ErrSHA256 = fmt.Errorf("%w: it uses SHA-256 object names; create a repository with `git init --object-format=sha1`, "+
	"and copy the history with `git fast-export --all` and `git fast-import`", ErrUnsupported)
