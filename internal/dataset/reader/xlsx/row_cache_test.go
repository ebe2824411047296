package xlsx

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func TestRowsDoNotDependOnTheRoomOfTheCache(t *testing.T) {
	content := workbook.Of([]any{"name", "value"}, []any{"Oslo", 1.5}, []any{}, []any{nil, true}).Bytes()
	want := []string{`1 ["name" "value"]`, `2 ["Oslo" "1.5"]`, `4 ["" "true"]`}
	for room, dropped := range map[int]bool{0: true, 20: true, maxCached: false} {
		book, err := openWorkbook(reader.File{ReaderAt: bytes.NewReader(content), Size: int64(len(content))}, dialects.Newest)
		if err != nil {
			t.Fatal(err)
		}
		book.cacheRoom = room
		s := book.sheets[0]
		if err := errors.Join(book.readValues(), s.survey(t.Context(), "")); err != nil {
			t.Fatal(err)
		}
		var got []string
		for r := newRows(s); r.Scan(); {
			got = append(got, fmt.Sprintf("%d %q", r.Row().Line, r.Row().Cells))
		}
		if !slices.Equal(got, want) || s.cache.dropped != dropped {
			t.Errorf("with room for %d bytes: %q; the cache was dropped: %t", room, got, s.cache.dropped)
		}
	}
}
