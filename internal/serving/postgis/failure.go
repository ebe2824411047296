package postgis

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// connectionFailure is the wording that the operator runbook uses.
const connectionFailure = "Database connection failure"

// foreignFailure replaces the message of a foreign data wrapper, which may quote its host and user.
const foreignFailure = "the table reads from a foreign server, which cannot be queried; the database's log has the reason"

// SQLSTATE codes that need special treatment.
const (
	codeUndefinedTable  = "42P01"
	codeUndefinedColumn = "42703"
	codeStalePlan       = "0A000" // "cached plan must not change result type"
	codeInternal        = "XX000" // PROJ could not convert a coordinate
	codeQueryCanceled   = "57014"
	codeProtocol        = "08P01" // PgBouncer uses it for all its errors
	codeUntranslatable  = "22P05" // a character does not exist in the other encoding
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
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok && !isAboutSession(answer) {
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
	switch {
	case isForeign(answer):
		return foreignFailure
	case answer.Code == codeUntranslatable:
		return "a text has a character that cannot be converted between UTF-8 and the database's encoding"
	case hasClass(answer, "22", "23", "38", "39", "P0", "XX"):
		return "a value cannot be processed; the database's log has the message"
	}
	return answer.Message
}

func hasClass(answer *pgconn.PgError, classes ...string) bool {
	return slices.ContainsFunc(classes, func(class string) bool { return strings.HasPrefix(answer.Code, class) })
}

// isAboutSession reports whether an error is about this node's own connection. Its message may quote the user or the
// database. A foreign server or a resource limit causes the same codes, but ends only the statement.
func isAboutSession(answer *pgconn.PgError) bool {
	onlyStatement := answer.SeverityUnlocalized == "ERROR" && answer.Code != codeProtocol
	return !onlyStatement && hasClass(answer, "08", "28", "3D", "53", "57P")
}

// isForeign reports whether a statement failed because the database could not use another server.
func isForeign(answer *pgconn.PgError) bool {
	return !isAboutSession(answer) && hasClass(answer, "08", "28", "3D", "57P", "HV", codeTooMany)
}

// connectReason explains why a connection failed. It does not use the text of pgx, which quotes user, database
// and host.
func connectReason(err error) string {
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok {
		return refusal(answer.Code)
	}
	// An answer of one host says more than the silence of another.
	if _, ok := errors.AsType[*pgconn.NotPreferredError](err); ok {
		return "no host of the preferred kind answered, and the connection to the other one failed"
	}
	text := err.Error() // pgx has no types for some errors
	switch {
	case errors.Is(err, pgconn.ErrStandbyConnection):
		return "found a standby but no primary, which Target Session Attributes asks for"
	case errors.Is(err, pgconn.ErrPrimaryConnection):
		return "found the primary but no standby, which Target Session Attributes asks for"
	case errors.Is(err, errClientEncoding):
		return errClientEncoding.Error()
	case strings.Contains(text, "channel binding required"):
		return "the server did not authenticate with channel binding, which the connection string requires"
	case strings.Contains(text, "authentication method requirement"):
		return "the server did not use an authentication method that Require Auth allows"
	}
	_, unknownHost := errors.AsType[*net.DNSError](err)
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	_, wrongHost := errors.AsType[x509.HostnameError](err)
	_, invalid := errors.AsType[x509.CertificateInvalidError](err)
	switch {
	case unknownHost:
		return "the host's name is not known"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, syscall.ENOENT):
		return "there is no such socket"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "there is no route to the host"
	case unknownCA:
		return "the server's certificate was issued by an unknown CA (Root Certificate or sslrootcert names a trusted one)"
	case wrongHost:
		return "the server's certificate is for another host"
	case invalid:
		return "the server's certificate is not valid"
	case isTimeout(err):
		return "no answer in time"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET),
		errors.Is(err, syscall.EPIPE), errors.Is(err, net.ErrClosed):
		return "the connection broke"
	case strings.Contains(text, "server refused TLS"):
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
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (answer.Code == codeTooMany || strings.Contains(answer.Message, "no more connections allowed"))
}

// isBroken reports whether a statement may have failed because its connection was already broken.
func isBroken(err error) bool {
	if answer, ok := errors.AsType[*pgconn.PgError](err); ok {
		return isAboutSession(answer) && hasClass(answer, "57P", "08")
	}
	return true
}

// isRecoveryConflict reports whether a standby has ended a statement in order to replay the primary's changes. A read-only
// statement has these codes for no other reason that would last.
func isRecoveryConflict(err error) bool { return hasCode(err, "40001", "40P01") }

// isDataException reports whether a value did not fit its type. It may be a row's or the request's.
func isDataException(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && hasClass(answer, "22")
}

// isLocked reports whether a statement gave up because another session has locked the table.
func isLocked(err error) bool { return hasCode(err, codeLocked) }

func hasCode(err error, codes ...string) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return false
	}
	return slices.Contains(codes, answer.Code)
}

// isStalePlan reports whether a prepared statement no longer fits its table. Other errors have the same code.
func isStalePlan(err error) bool {
	answer, ok := errors.AsType[*pgconn.PgError](err)
	return ok && answer.Code == codeStalePlan && answer.Routine == "RevalidateCachedQuery"
}
