package index

import (
	"cmp"
	"encoding/json"
	"slices"
	"sort"
	"sync"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// keptOrders is the largest number of orders that are kept for a file. Each needs four bytes for each feature.
const keptOrders = 8

// sorted holds the features of a file, sorted by properties. Features with equal values stay in the order of the file.
type sorted struct {
	by    []sortKey
	items []uint32
}

// sortKey is a property by which features are sorted, with its type.
type sortKey struct {
	geo.Sort

	propertyType string
}

// orders are the orders that requests used last; the latest is at the end.
type orders struct {
	mu   sync.Mutex
	kept []*sorted
}

// sorted returns the features in the order of a query, or nil for the order of the file. One request sorts, and the
// others wait for it.
func (x *Index) sorted(layer *catalog.Layer, by []geo.Sort) *sorted {
	if len(by) == 0 {
		return nil
	}
	properties := layer.Properties
	if len(properties) == 0 {
		properties = x.Columns()
	}
	keys := make([]sortKey, len(by))
	for i, one := range by {
		keys[i].Sort = one
		if at := slices.IndexFunc(properties, func(p catalog.Property) bool { return p.Name == one.Property }); at >= 0 {
			keys[i].propertyType = properties[at].Type
		}
	}
	x.orders.mu.Lock()
	defer x.orders.mu.Unlock()
	kept := x.orders.kept
	at := slices.IndexFunc(kept, func(s *sorted) bool { return slices.Equal(s.by, keys) })
	var found *sorted
	switch {
	case at >= 0:
		found = kept[at]
		kept = slices.Delete(kept, at, at+1)
	case len(kept) == keptOrders:
		kept = slices.Delete(kept, 0, 1)
		fallthrough
	default:
		found = x.sort(keys)
	}
	x.orders.kept = append(kept, found)
	return found
}

func (x *Index) sort(by []sortKey) *sorted {
	values := make([][]any, len(by))
	for k, key := range by {
		values[k] = make([]any, x.Len())
		for i := range x.Len() {
			values[k][i] = key.of(x, i)
		}
	}
	s := &sorted{by: by, items: make([]uint32, x.Len())}
	for i := range s.items {
		s.items[i] = uint32(i)
	}
	slices.SortFunc(s.items, func(a, b uint32) int {
		for k, key := range by {
			if order := cql.CompareSortValues(values[k][a], values[k][b], key.Descending); order != 0 {
				return order
			}
		}
		return cmp.Compare(a, b)
	})
	return s
}

func (k sortKey) of(x *Index, index int) any {
	return cql.Key(scalar(rawjson.Member(x.Properties(index), k.Property)), k.propertyType)
}

// at returns the index of the feature at a position of the order. If s is nil, the order is that of the file.
func (s *sorted) at(position int) int {
	if s == nil {
		return position
	}
	return int(s.items[position])
}

// section returns the part of the order from which a query's page is taken.
func (s *sorted) section(x *Index, ids *IDs, q geo.Query) (section, error) {
	all := section{last: x.Len()}
	if q.From == nil {
		return all, nil
	}
	if ids.key() == "" || q.From.Key != q.Order(ids.key()) {
		return all, geo.ErrCursor
	}
	from, err := geo.ParseSortKey(q.From.Value, len(s.by))
	if err != nil {
		return all, err
	}
	keys := make([]any, len(s.by))
	for i, key := range s.by {
		if from[i] == nil {
			continue
		}
		if !json.Valid([]byte(*from[i])) {
			return all, geo.ErrCursor
		}
		keys[i] = cql.Key(scalar([]byte(*from[i])), key.propertyType)
	}
	index, exists, err := x.named(ids, *from[len(s.by)])
	if err != nil {
		return all, err
	}
	at := sort.Search(len(s.items), func(position int) bool {
		for i, key := range s.by {
			if order := cql.CompareSortValues(key.of(x, s.at(position)), keys[i], key.Descending); order != 0 {
				return order > 0
			}
		}
		return s.at(position) >= index
	})
	if q.From.Before {
		return section{last: at, backwards: true}, nil
	}
	if exists && at < len(s.items) && s.at(at) == index {
		at++
	}
	return section{first: at, last: len(s.items)}, nil
}

// sortKey returns the position of a feature in the order, in the form that section reads.
func (s *sorted) sortKey(x *Index, ids *IDs, index int) string {
	var p geo.SortKey
	for _, key := range s.by {
		var value *string
		if raw := rawjson.Member(x.Properties(index), key.Property); !rawjson.IsNull(raw) && key.of(x, index) != nil {
			text := string(raw)
			value = &text
		}
		p = append(p, value)
	}
	id := x.cursorValue(ids, index)
	return append(p, &id).String()
}
