package csvfile

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
)

// What encoding/csv accepts is split in the same way, wherever a buffer ends.
func FuzzScanner(f *testing.F) {
	for size := range byte(30) {
		f.Add("a,\"b\"\"\r\nc\",\r\n\r\n\"\",d,\"e\"", size)
	}
	f.Fuzz(func(t *testing.T, text string, size byte) {
		var got, want []string
		s := newScanner(strings.NewReader(text), ',', int(size)+1)
		for s.Scan() {
			got = append(got, fmt.Sprintf("%d %q", s.line, s.cells))
		}
		if strings.ContainsAny(strings.ReplaceAll(text, "\r\n", ""), "\r\x1a") || len(text) > maxCells {
			return
		}
		oracle := csv.NewReader(strings.NewReader(text))
		oracle.FieldsPerRecord = -1
		for row, err := oracle.Read(); !errors.Is(err, io.EOF); row, err = oracle.Read() {
			if err != nil {
				return
			}
			if line, _ := oracle.FieldPos(0); slices.ContainsFunc(row, func(value string) bool { return strings.TrimSpace(value) != "" }) {
				want = append(want, fmt.Sprintf("%d %q", line, row))
			}
		}
		if s.err != nil || !slices.Equal(got, want) {
			t.Errorf("got %s, %v; want %s", got, s.err, want)
		}
	})
}
