package index

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// readCursor returns the boundary that a query's cursor names. A cursor has the sort values of a feature, its id, and its
// position, which is used if the feature no longer exists.
func (o *ordering) readCursor(ids *IDs, q geo.Query, visible func(feature int) bool) (*boundary, error) {
	if ids.key() == "" || q.From.Key != q.Order(ids.key()) {
		return nil, geo.ErrCursor
	}
	parts := geo.SortKey{&q.From.Value}
	var err error
	if len(o.keys) > 0 {
		parts, err = geo.ParseSortKey(q.From.Value, len(o.keys))
		if err != nil {
			return nil, err
		}
	}
	values := make([]any, len(o.keys))
	for i, key := range o.keys {
		if parts[i] == nil {
			continue
		}
		if !json.Valid([]byte(*parts[i])) {
			return nil, geo.ErrCursor
		}
		values[i] = cql.Key(Scalar([]byte(*parts[i])), key.Type)
	}
	feature, exists, err := o.data.named(ids, *parts[len(o.keys)], visible)
	if err != nil {
		return nil, err
	}
	if exists && !q.From.Before {
		feature++
	}
	return o.boundaryAt(values, feature), nil
}

// named returns the position of the feature in a cursor. If the feature no longer exists, it returns the position where the
// feature was. A hidden feature does not exist, or else a made-up cursor would reveal its id.
func (x *Index) named(ids *IDs, text string, visible func(feature int) bool) (at int, exists bool, err error) {
	position, id, found := strings.Cut(text, ":")
	ordinal, err := strconv.Atoi(position)
	if !found || err != nil || ordinal < 1 {
		return 0, false, geo.ErrCursor
	}
	at, exists = ids.find(id)
	exists = exists && visible(at)
	if !exists {
		at = min(ordinal-1, x.Len())
	}
	return at, exists, nil
}

// cursorValue returns a cursor's value for a feature, in the form that readCursor reads.
func (o *ordering) cursorValue(ids *IDs, feature int) string {
	id := strconv.Itoa(feature+1) + ":" + string(rawjson.Plain(ids.At(feature, nil)))
	if len(o.keys) == 0 {
		return id
	}
	parts := make(geo.SortKey, len(o.keys)+1)
	for i, key := range o.keys {
		if o.data.key(key.Column, feature) != nil {
			parts[i] = new(string(rawjson.Member(o.data.Properties(feature), key.Name)))
		}
	}
	parts[len(o.keys)] = &id
	return parts.String()
}

// setCursors sets the cursors of the pages before and after this one.
func (o *ordering) setCursors(page *geo.Page, ids *IDs, q geo.Query, first, last int, more bool) {
	key := ids.key()
	switch {
	case key == "":
	case page.Returned == 0:
		page.SetCursors(q, q.Order(key), "", "", false)
	default:
		page.SetCursors(q, q.Order(key), o.cursorValue(ids, first), o.cursorValue(ids, last), more)
	}
}
