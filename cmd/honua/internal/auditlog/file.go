package auditlog

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// maxLine exceeds the length of the largest record, even if every character of its strings is escaped.
const maxLine = 8 << 20

// errSyntax means that a line is not a record of an export.
var errSyntax = errors.New("not an audit record")

// parse parses one line of an export. It rejects unknown and repeated keys. The hash does not cover their values, so
// somebody could use them to add false information that other JSON tools would display.
func parse(line []byte) (Record, error) {
	var r Record
	fields := map[string]any{
		"sequence": &r.Sequence, "index": &r.Index, "at": &r.At, "actor": &r.Actor, "authentication": &r.Authentication,
		"source": &r.Source, "action": &r.Action, "environment": &r.Environment, "object": &r.Object, "reason": &r.Reason,
		"detail": &r.Detail, "requestId": &r.RequestID, "hash": &r.Hash, "previousHash": &r.PreviousHash,
	}
	line = charset.DecodeUnchecked(line)
	decoder := json.NewDecoder(bytes.NewReader(line))
	if open, _ := decoder.Token(); open != json.Delim('{') || !json.Valid(line) {
		return Record{}, fmt.Errorf("%w: it is not a JSON object in UTF-8", errSyntax)
	}
	for decoder.More() {
		token, _ := decoder.Token() // the line is valid JSON, so this is a key
		key, _ := token.(string)
		field, expected := fields[key]
		if !expected {
			return Record{}, fmt.Errorf("%w: the key %.40q is unknown or repeated", errSyntax, key)
		}
		delete(fields, key)
		if err := decoder.Decode(field); err != nil {
			return Record{}, fmt.Errorf("%w: %s: %w", errSyntax, key, err)
		}
	}
	if r.Sequence == 0 || r.Hash == "" || !r.At.Equal(r.At.Truncate(time.Millisecond)) {
		return Record{}, fmt.Errorf("%w: it needs a sequence, a hash, and a time in whole milliseconds", errSyntax)
	}
	return r, nil
}

// BrokenError names the line at which the hash chain of an export first breaks.
type BrokenError struct {
	Line int
	Err  error
}

// Error names the line and the reason.
func (e *BrokenError) Error() string { return fmt.Sprintf("line %d: %v", e.Line, e.Err) }

// Unwrap returns the reason.
func (e *BrokenError) Unwrap() error { return e.Err }

// Verify verifies an export and returns its chain. If the error is a *BrokenError, the chain covers the records
// before the broken line.
func Verify(export io.Reader) (Chain, error) {
	var chain Chain
	lines := bufio.NewScanner(export)
	lines.Buffer(nil, maxLine)
	number := 0
	for lines.Scan() {
		number++
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		record, err := parse(lines.Bytes())
		if err == nil {
			err = chain.Add(record)
		}
		if err != nil {
			return chain, &BrokenError{Line: number, Err: err}
		}
	}
	if errors.Is(lines.Err(), bufio.ErrTooLong) {
		return chain, &BrokenError{Line: number + 1, Err: fmt.Errorf("%w: the line is too long", errSyntax)}
	}
	return chain, lines.Err()
}

// Tail is the end of an export.
type Tail struct {
	// Last is the export's last complete record. Last.Sequence is 0 if there is none.
	Last Record
	// End is the offset at which to write the next record. Anything after it is white space or a truncated line.
	End int64
	// NeedsNewline means that the last record is not followed by a newline.
	NeedsNewline bool
}

// ReadTail finds the last record of an export without reading the whole file. It skips a truncated last line, which a full disk
// can leave behind, because that record will be exported again.
func ReadTail(export io.ReaderAt, size int64) (Tail, error) {
	start := max(0, size-2*maxLine)
	text := make([]byte, size-start)
	if _, err := export.ReadAt(text, start); err != nil && len(text) > 0 {
		return Tail{}, err
	}
	if last := text[bytes.LastIndexByte(text, '\n')+1:]; isCutOff(last) {
		text = text[:len(text)-len(last)]
	}
	content := bytes.TrimRight(text, " \t\r\n")
	if len(content) == 0 && start == 0 {
		return Tail{}, nil
	}
	record, err := parse(content[bytes.LastIndexByte(content, '\n')+1:])
	if err != nil {
		return Tail{}, fmt.Errorf("its last line is %w", err)
	}
	return Tail{Last: record, End: start + int64(len(text)), NeedsNewline: !bytes.HasSuffix(text, []byte("\n"))}, nil
}

// isCutOff reports whether a line looks like an exported record that was truncated.
func isCutOff(line []byte) bool {
	opening := []byte(`{"sequence":`)
	begins := bytes.HasPrefix(line, opening) || bytes.HasPrefix(opening, line)
	return begins && !json.Valid(line)
}
