package postgis

import (
	"context"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/ianaindex"
)

// Names of encodings in PostgreSQL. A database in rawEncoding stores bytes in whichever encoding its clients sent.
const (
	utf8Encoding = "UTF8"
	rawEncoding  = "SQL_ASCII"
)

var errClientEncoding = errors.New("the server does not accept the client encoding UTF8")

// setClientEncoding makes sure that the server converts texts to UTF-8; otherwise a filter with an accent would hide
// nothing. A raw database cannot convert, and would fail a whole page for one invalid byte, so its texts are read as they are.
func setClientEncoding(ctx context.Context, conn *pgconn.PgConn) error {
	wanted := utf8Encoding
	if conn.ParameterStatus("server_encoding") == rawEncoding {
		wanted = rawEncoding
	}
	if conn.ParameterStatus("client_encoding") == wanted {
		return nil
	}
	// PgBouncer keeps this setting for each client.
	if err := conn.Exec(ctx, "SET client_encoding TO '"+wanted+"'").Close(); err != nil {
		return err
	}
	if conn.ParameterStatus("client_encoding") != wanted {
		return errClientEncoding
	}
	return nil
}

// serverEncoding knows the characters that a database can store. A statement fails if a bound value has another one.
// The zero value has all characters.
type serverEncoding struct {
	limited encoding.Encoding
	raw     bool
}

// encodingNamed returns the encoding that PostgreSQL calls name.
func encodingNamed(name string) serverEncoding {
	iana := strings.NewReplacer(
		"LATIN10", "ISO-8859-16", "LATIN9", "ISO-8859-15", "LATIN7", "ISO-8859-13", "WIN866", "IBM866", "WIN", "windows-",
		"KOI8", "KOI8-", "EUC_CN", "GBK", "_", "-",
	).Replace(name)
	if name == utf8Encoding {
		return serverEncoding{}
	}
	limited, _ := ianaindex.IANA.Encoding(iana) // nil if it is unknown, and then the server decides
	return serverEncoding{limited: limited, raw: name == rawEncoding}
}

func (e serverEncoding) has(r rune) bool { return r < utf8.RuneSelf || e.holds(string(r)) }

func (e serverEncoding) holds(text string) bool {
	if e.limited == nil {
		return true
	}
	_, err := e.limited.NewEncoder().String(text)
	return err == nil
}

// translation removes from the arguments of translate the pairs that the database cannot hold. In a raw database that
// function works on bytes, so pairs with longer characters are returned as arguments for replace.
func (e serverEncoding) translation(allFrom, allTo string) (from, to string, replacements [][2]string) {
	targets := []rune(allTo)
	for i, r := range []rune(allFrom) {
		target := targets[i]
		switch {
		case e.raw && max(r, target) >= utf8.RuneSelf:
			replacements = append(replacements, [2]string{string(r), string(target)})
		case e.has(r) && e.has(target):
			from += string(r)
			to += string(target)
		}
	}
	return from, to, replacements
}
