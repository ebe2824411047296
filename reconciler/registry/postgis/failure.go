package postgis

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// connectionFailure is the wording that the operator runbook uses.
const connectionFailure = "Database connection failure"

// SQLSTATE codes that need special treatment.
const (
	codeUndefinedTable  = "42P01"
	codeUndefinedColumn = "42703"
	codeStalePlan       = "0A000" // "cached plan must not change result type"
	codeInternal        = "XX000" // PROJ could not convert a coordinate
	codeQueryCanceled   = "57014"
	codeInvalidText     = "22P02" // a text is not a valid value of its type
	codeLocked          = "55P03" // another session has a lock on the table
	codeTooMany         = "53300" // the server, the database or the user has no free session
)

// connectionError is the error of a connection that cannot be made, or that broke.
type connectionError struct {
	message string
	kinds   []error
}

func (e connectionError) Error() string   { return e.message }
func (e connectionError) Unwrap() []error { return e.kinds }

func newConnectionError(kind error, where string, err error) error {
	e := connectionError{
		message: fmt.Sprintf("%s: %s: %s: %s", geo.ErrUnavailable, connectionFailure, where, connectReason(err)),
		kinds:   []error{kind},
	}
	if isTimeout(err) {
		e.kinds = append(e.kinds, registry.ErrTimeout)
	}
	return e
}

func isTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded) || pgconn.Timeout(err)
}

// unreachable returns the error for a connection that cannot be made.
func unreachable(ctx context.Context, where string, err error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return newConnectionError(registry.ErrUnreachable, where, err)
}

// failed returns the error for a statement that failed.
func failed(ctx context.Context, where string, err error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	var answer *pgconn.PgError
	if errors.As(err, &answer) && !isConnectionClass(answer.Code) {
		return refused{answer}
	}
	return newConnectionError(geo.ErrUnavailable, where, err)
}

// refused is the error for a statement that the database received but did not execute.
type refused struct{ answer *pgconn.PgError }

func (r refused) Error() string {
	if r.answer.Code == codeLocked {
		return fmt.Sprintf("%s: another session of the database has locked the table, as TRUNCATE, COPY and ALTER TABLE do until their transaction ends",
			geo.ErrUnavailable)
	}
	return fmt.Sprintf("%s: the database refused the statement: %s (SQLSTATE %s)",
		geo.ErrUnavailable, messageWithoutValues(r.answer), r.answer.Code)
}

func (r refused) Unwrap() []error {
	switch r.answer.Code {
	case codeLocked:
		return []error{registry.ErrLocked, r.answer}
	case codeQueryCanceled:
		return []error{registry.ErrTimeout, r.answer}
	}
	return []error{geo.ErrUnavailable, r.answer}
}

// messageWithoutValues returns the message of an error, unless it may quote a row. Data exceptions and constraints do, and
// PostGIS and procedures can.
func messageWithoutValues(answer *pgconn.PgError) string {
	for _, class := range []string{"22", "23", "38", "39", "P0", "XX"} {
		if strings.HasPrefix(answer.Code, class) {
			return "a value cannot be processed; the database's log has the message"
		}
	}
	return answer.Message
}

// isConnectionClass reports whether a code is about the connection. The messages of such errors may quote its
// user or database.
func isConnectionClass(code string) bool {
	for _, class := range []string{"08", "28", "3D", "53", "57P"} {
		if strings.HasPrefix(code, class) {
			return true
		}
	}
	return false
}

// connectReason explains why a connection failed. It does not use the text of pgx, which quotes user, database
// and host.
func connectReason(err error) string {
	if answer := (*pgconn.PgError)(nil); errors.As(err, &answer) {
		return refusal(answer.Code)
	}
	var (
		unknownHost *net.DNSError
		unknownCA   x509.UnknownAuthorityError
		wrongHost   x509.HostnameError
		invalid     x509.CertificateInvalidError
	)
	switch {
	case errors.As(err, &unknownHost):
		return "the host's name is not known"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, syscall.ENOENT):
		return "there is no such socket"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "there is no route to the host"
	case errors.As(err, &unknownCA):
		return "the server's certificate was issued by an unknown CA (Root Certificate or sslrootcert names a trusted one)"
	case errors.As(err, &wrongHost):
		return "the server's certificate is for another host"
	case errors.As(err, &invalid):
		return "the server's certificate is not valid"
	case isTimeout(err):
		return "no answer in time"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET),
		errors.Is(err, syscall.EPIPE), errors.Is(err, net.ErrClosed):
		return "the connection broke"
	case strings.Contains(err.Error(), "server refused TLS"):
		return "the server has no TLS; SSL Mode asks for it"
	}
	return "the connection failed"
}

// refusal explains the code with which a server refuses a connection.
func refusal(code string) string {
	reasons := map[string]string{
		"28P01":     "password authentication failed",
		"28000":     "the server does not let this user in from here",
		"3D000":     "the database does not exist",
		"42501":     "the user may not connect to the database",
		codeTooMany: "the server has too many connections",
		"57P01":     "the server is shutting down",
		"57P03":     "the server is starting up",
		"42704":     "the server does not know a parameter of the connection string",
		"22023":     "a parameter of the connection string has an invalid value",
	}
	if reason, known := reasons[code]; known {
		return fmt.Sprintf("%s (SQLSTATE %s)", reason, code)
	}
	return "the server refused the connection (SQLSTATE " + code + ")"
}

// isFull reports whether a connection was refused because there are too many. PgBouncer has no code for that,
// only a message.
func isFull(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer) && (answer.Code == codeTooMany || strings.Contains(answer.Message, "no more connections allowed"))
}

// isBroken reports whether a statement may have failed because its connection was already broken.
func isBroken(err error) bool {
	var answer *pgconn.PgError
	if errors.As(err, &answer) {
		return strings.HasPrefix(answer.Code, "57P") || strings.HasPrefix(answer.Code, "08")
	}
	return true
}

// isLocked reports whether a statement gave up because another session has locked the table.
func isLocked(err error) bool { return hasCode(err, codeLocked) }

func hasCode(err error, codes ...string) bool {
	var answer *pgconn.PgError
	if !errors.As(err, &answer) {
		return false
	}
	for _, code := range codes {
		if answer.Code == code {
			return true
		}
	}
	return false
}

// isStalePlan reports whether a prepared statement no longer fits its table. Other errors have the same code.
func isStalePlan(err error) bool {
	var answer *pgconn.PgError
	return errors.As(err, &answer) && answer.Code == codeStalePlan && answer.Routine == "RevalidateCachedQuery"
}
