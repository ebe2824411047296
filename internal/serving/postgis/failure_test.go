package postgis

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// What a database answers says who is to blame: a row, the server, or the connection.
func TestAnswersOfADatabase(t *testing.T) {
	answer := func(code, message string) error { return &pgconn.PgError{Code: code, Message: message} }
	plain := errors.New("no more connections allowed")
	for name, test := range map[string]struct {
		err       error
		row, full bool
	}{
		"a geometry":         {answer(codeInternal, "transform: out of range"), true, false},
		"an unknown system":  {answer(codeInternal, "Cannot find SRID in spatial_ref_sys"), false, false},
		"another error":      {answer("42P01", "no such table"), false, false},
		"too many":           {answer(codeTooMany, "sorry"), false, true},
		"PgBouncer is full":  {answer("08P01", "no more connections allowed (max_client_conn)"), false, true},
		"no database at all": {plain, false, false},
	} {
		if isUnconvertible(test.err) != test.row || isFull(test.err) != test.full {
			t.Errorf("%s: a row %t, full %t", name, isUnconvertible(test.err), isFull(test.err))
		}
	}
	if !refusesSettings(answer("08P01", "Unsupported startup parameter: jit")) || refusesSettings(answer("08P01", strings.ToUpper("other"))) || refusesSettings(errors.New("unsupported startup parameter")) {
		t.Error("what a pooler refuses is not told apart")
	}
}

// An error says whether the request has ended, the database refused it, or nobody answers. Some can be tried again.
func TestErrorsOfStatements(t *testing.T) {
	s := &source{config: Config{Logger: slog.New(slog.DiscardHandler)}, where: `host "db"`}
	answer := func(code string) error { return &pgconn.PgError{Code: code, Message: "no"} }
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, err := range map[string]error{"a connection": unreachable(ended, s.where, io.EOF), "a statement": failed(ended, s.where, answer("57014"))} {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s of a request that has ended: %v", name, err)
		}
	}
	for name, test := range map[string]struct {
		err   error
		again bool
		want  string
	}{
		"a broken connection":     {io.EOF, true, "EOF"},
		"a server that restarts":  {answer("57P01"), true, "57P01"},
		"a table that is gone":    {answer(codeUndefinedTable), true, codeUndefinedTable},
		"a plan of another table": {answer(codeStalePlan), true, codeStalePlan},
		"a pooler":                {answer(codeUnknownStatement), true, codeUnknownStatement},
		"a recovery conflict":     {answer("40001"), true, "40001"},
		"a cast that fails":       {answer("22P02"), false, "a value cannot be processed"},
		"anything else":           {answer("42501"), false, "the database refused the statement: no (SQLSTATE 42501)"},
	} {
		if err := s.classify(t.Context(), test.err); errors.Is(err, errAgain) != test.again || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if !s.shared.Load() {
		t.Error("the pooler was not recognized")
	}
	if isRefused(answer("08006")) || isRefused(io.EOF) || !isRefused(answer("42883")) {
		t.Error("a refused statement is not told from a lost connection")
	}
}
