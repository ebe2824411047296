package index

import (
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// section is the part of a file's features from which a page is taken: from first up to but not including last. If
// backwards is set, the page is at the end of the section, otherwise at its beginning.
type section struct {
	first, last int
	backwards   bool
}

// section returns the section for a query. Features stay in the order of the file. A cursor names a feature by its id
// and its position; the position is used if the feature no longer exists.
func (x *Index) section(ids *IDs, q geo.Query) (section, error) {
	all := section{last: x.Len()}
	if q.From == nil {
		return all, nil
	}
	if ids.key() == "" || q.From.Key != ids.key() {
		return all, geo.ErrCursor
	}
	at, exists, err := x.named(ids, q.From.Value)
	if err != nil {
		return all, err
	}
	if q.From.Before {
		return section{last: at, backwards: true}, nil
	}
	if exists {
		at++
	}
	return section{first: at, last: x.Len()}, nil
}

// named returns the position of the feature in a cursor. If the feature no longer exists, it returns the position where the
// feature was.
func (x *Index) named(ids *IDs, text string) (at int, exists bool, err error) {
	position, id, found := strings.Cut(text, ":")
	ordinal, err := strconv.Atoi(position)
	if !found || err != nil || ordinal < 1 {
		return 0, false, geo.ErrCursor
	}
	at, exists = ids.find(id)
	if !exists {
		at = min(ordinal-1, x.Len())
	}
	return at, exists, nil
}

// cursorValue returns a cursor's value for a feature, in the form that named reads.
func (x *Index) cursorValue(ids *IDs, index int) string {
	return strconv.Itoa(index+1) + ":" + string(rawjson.Plain(ids.At(index, nil)))
}

// setCursors sets the cursors of the pages before and after this one.
func (x *Index) setCursors(page *geo.Page, ids *IDs, order *sorted, q geo.Query, first, last int, more bool) {
	key := ids.key()
	switch {
	case key == "":
	case page.Returned == 0:
		page.SetCursors(q, q.Order(key), "", "", false)
	case order != nil:
		page.SetCursors(q, q.Order(key), order.sortKey(x, ids, first), order.sortKey(x, ids, last), more)
	default:
		page.SetCursors(q, key, x.cursorValue(ids, first), x.cursorValue(ids, last), more)
	}
}
