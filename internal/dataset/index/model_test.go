package index

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The sizes lie around the ends of words and blocks. Sets are reused, so each round also shows that the last left nothing.
func TestFeatureSetAgainstModel(t *testing.T) {
	seed.Run(t, 30, func(t *testing.T, r *rand.Rand) {
		size := oneOf(r, 64, 64*64, 2*64*64) + r.IntN(3) - 1
		x := &Index{meta: metadata{Count: size}}
		edge := func() int { return min(max(0, oneOf(r, 0, 64, 64*64, size, r.IntN(size))+r.IntN(3)-1), size-1) }
		for range 3 {
			set := x.newSet()
			model := map[int]bool{}
			if r.IntN(4) == 0 {
				set.fill()
				for feature := range size {
					model[feature] = true
				}
			}
			for range r.IntN(30) {
				added := edge()
				removed := edge()
				set.add(uint32(added))
				set.remove(removed)
				model[added] = true
				delete(model, removed)
			}
			want := slices.Sorted(maps.Keys(model))
			at := edge() + r.IntN(2)
			if set.len() != len(want) || !slices.Equal(slices.Sorted(set.shuffled()), want) || (at < size && set.has(at) != model[at]) {
				t.Fatalf("a set of %d has %d features, want %d", size, set.len(), len(want))
			}
			split, _ := slices.BinarySearch(want, at)
			slices.Reverse(want[:split])
			if !slices.Equal(slices.Collect(set.from(at)), want[split:]) || !slices.Equal(slices.Collect(set.before(at)), want[:split]) {
				t.Fatalf("from includes feature %d of %d, and before does not", at, size)
			}
			x.freeSet(set)
		}
	})
}

// idModel has the ids that the documentation of IDs promises.
type idModel struct {
	served []string
	// missing and duplicate are the first such features, counted from 1. made counts both kinds.
	missing, duplicate, made int
}

// newIDModel takes the ids in a file, with "" for none.
func newIDModel(given []string) (m idModel) {
	for i, id := range given {
		switch {
		case id != "" && slices.Index(given, id) == i:
			m.served = append(m.served, id)
			continue
		case id == "" && m.missing == 0:
			m.missing = i + 1
		case id != "" && m.duplicate == 0:
			m.duplicate = i + 1
		}
		position := strconv.Itoa(i + 1)
		for slices.Contains(given, position) {
			position += "-"
		}
		m.made++
		m.served = append(m.served, position)
	}
	return m
}

// randomIDs returns ids with gaps and repetitions that collide with positions, as texts and as JSON.
func randomIDs(r *rand.Rand, count int) (texts, encoded []string) {
	untidy := r.IntN(3) > 0
	for i, number := range r.Perm(count) {
		text := strconv.Itoa(number + 1)
		if untidy && i > 0 && r.IntN(5) == 0 {
			text = oneOf(r, "", texts[r.IntN(i)], strconv.Itoa(1+r.IntN(count))+"-")
		}
		form := strconv.Quote(text)
		if _, err := strconv.Atoi(text); err == nil {
			form = oneOf(r, text, form)
		} else if text == "" {
			form = "null"
		}
		texts = append(texts, text)
		encoded = append(encoded, form)
	}
	return texts, encoded
}

// Three layers take their ids from different columns of one index, which caches each.
func TestIDsAgainstModel(t *testing.T) {
	seed.Run(t, 60, func(t *testing.T, r *rand.Rand) {
		count := oneOf(r, 1, 5, 63, 64, 65, 130)
		columns := []string{"", "a", "b"}
		given := map[string][]string{}
		encoded := map[string][]string{}
		for _, column := range columns {
			given[column], encoded[column] = randomIDs(r, count)
		}
		features := make([]reader.Feature, count)
		for i := range features {
			features[i].Properties = fmt.Appendf(nil, `{"row":%d,"a":%s,"b":%s}`, i, encoded["a"][i], encoded["b"][i])
			if given[""][i] != "" {
				features[i].ID = []byte(encoded[""][i])
			}
		}
		x := indexOf(t, reader.Schema{}, features...)
		for _, column := range slices.Concat(columns, columns) {
			want := newIDModel(given[column])
			ids := x.IDs(column)
			if ids.missing != want.missing || ids.duplicate != want.duplicate || ids.made != want.made || ids.Unique() != (want.made == 0) {
				t.Fatalf("%q: the first gap is at %d, the first repetition at %d, and %d ids are made; want %+v", given[column], ids.missing, ids.duplicate, ids.made, want)
			}
			checkIDsAreServed(t, x, &model.Layer{IDColumn: column}, want.served)
		}
	})
}

func checkIDsAreServed(t *testing.T, x *Index, layer *model.Layer, served []string) {
	t.Helper()
	for position := range len(served) + 2 {
		for _, suffix := range []string{"", "-", "--"} {
			id := strconv.Itoa(position) + suffix
			row := slices.Index(served, id)
			text, err := x.Get(t.Context(), layer, id, nil, geo.CRS{})
			if row < 0 && errors.Is(err, geo.ErrFeatureNotFound) {
				continue
			}
			var got struct {
				ID         any
				Properties struct{ Row int }
			}
			if err := errors.Join(err, json.Unmarshal(text, &got)); err != nil || fmt.Sprint(got.ID) != id || got.Properties.Row != row {
				t.Fatalf("each id names one feature: %q of %q gives %s, %v", id, served, text, err)
			}
		}
	}
}

// While a query emits its page, other queries use the same pooled sets, and its column indexes are replaced.
func TestQueriesThatOverlap(t *testing.T) {
	r := rand.New(rand.NewPCG(seed.Get(t), 1))
	s := newSample(r, minIndexedFeatures)
	x := indexOf(t, reader.Schema{}, s.features...)
	paths := attach(t, x, s.layer.Properties...)
	for range 40 {
		q := s.query(t, r)
		q.Offset = 0
		q.Limit = math.MaxInt
		want := s.expected(q)
		got := []int{}
		_, err := x.Query(t.Context(), s.layer, q, func(text []byte) error {
			if len(got) == 0 {
				checkPages(t, s, s.query(t, r), x)
				reattach(t, x, s.layer.Properties, paths)
			}
			var feature struct{ ID int }
			err := json.Unmarshal(text, &feature)
			got = append(got, feature.ID)
			return err
		})
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s: %d features, want %d: %v", q.Where.Key(), len(got), len(want), err)
		}
	}
}

func reattach(t *testing.T, x *Index, properties []model.Property, paths []string) {
	t.Helper()
	for i, p := range properties {
		if err := x.AttachColumn(Column{Name: p.Name, Type: cql.KeyType(p.Type)}, paths[i]); err != nil {
			t.Fatal(err)
		}
	}
}

// The cache of counts is filled beyond its limit, and asked again for entries that it kept and that it evicted.
func TestCountsStayRightBeyondTheirLimit(t *testing.T) {
	s := &sample{layer: &model.Layer{Properties: []model.Property{{Name: "n", Type: "integer"}}}}
	for n := range costlyCount + 1 {
		s.features = append(s.features, reader.Feature{ID: []byte(strconv.Itoa(n)), Properties: fmt.Appendf(nil, `{"n":%d}`, n)})
	}
	x := indexOf(t, reader.Schema{}, s.features...)
	check := func(n int) {
		got, err := ask(t.Context(), x, s.layer, geo.Query{Limit: 1, Where: s.parse(t, fmt.Sprint("n < ", n))})
		if err != nil || got.Matched != n {
			t.Fatalf("%d features are below %d: %v", got.Matched, n, err)
		}
	}
	for n := range keptCounts + 1 {
		check(n)
	}
	for _, n := range []int{keptCounts, 1, 0} {
		check(n)
	}
	if x.counts.Len() != keptCounts {
		t.Errorf("%d counts are cached, want %d", x.counts.Len(), keptCounts)
	}
}

// Layers of one file share its index. None may see a column that only the rows of another have.
func TestSchemasAreCachedByFilter(t *testing.T) {
	x := indexOf(t, reader.Schema{},
		reader.Feature{Properties: []byte(`{"kind":"shop","hours":"9-5"}`)},
		reader.Feature{Properties: []byte(`{"kind":"home","owner":"Ann"}`)})
	for range 2 {
		for filter, want := range map[string][]string{"": {"hours", "kind", "owner"}, "kind = 'shop'": {"hours", "kind"}, "kind = 'home'": {"kind", "owner"}} {
			var got []string
			for _, p := range x.Published(t.Context(), &model.Layer{Filter: filter}) {
				got = append(got, p.Name)
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				t.Errorf("%q publishes %q, want %q", filter, got, want)
			}
		}
	}
}

func TestCallersShareNoMemoryWithTheIndex(t *testing.T) {
	x := indexOf(t, reader.Schema{}, reader.Feature{Properties: []byte(`{"a":1,"b":2}`), GeoJSON: []byte(`{"type":"Point","coordinates":[7,47]}`)})
	x.Extent().MinX = 0
	if got := x.Extent().MinX; got != 7 {
		t.Errorf("a caller changed the extent to %v", got)
	}
	properties := []model.Property{{Name: "a", Type: "integer"}, {Name: "of another layer"}}
	x.Describe(t.Context(), &model.Layer{Properties: properties[:1], Filter: "b = 2"})
	if properties[1].Name != "of another layer" {
		t.Errorf("the index appended to the properties of a layer: %v", properties)
	}
}

// When the feature of a cursor is deleted, the pages continue with the one that took its position.
func TestCursorAcrossADeletion(t *testing.T) {
	const count = 6
	features := make([]reader.Feature, count)
	for id := range features {
		features[id].ID = []byte(strconv.Itoa(id))
	}
	for limit := 1; limit < count; limit++ {
		first, err := ask(t.Context(), indexOf(t, reader.Schema{}, features...), &model.Layer{}, geo.Query{Limit: limit})
		if err != nil {
			t.Fatal(err)
		}
		next := indexOf(t, reader.Schema{}, slices.Delete(slices.Clone(features), limit-1, limit)...)
		rest, err := ask(t.Context(), next, &model.Layer{}, geo.Query{Limit: count, From: first.Next})
		if got := slices.Concat(first.ids, rest.ids); err != nil || !slices.Equal(got, []int{0, 1, 2, 3, 4, 5}) {
			t.Errorf("pages of %d skip or repeat a feature: %v, %v", limit, got, err)
		}
	}
}

// selectiveFilter returns nested conjunctions and disjunctions of narrow ranges, and the same condition as a function. Such
// filters are answered from the candidates of their terms, where broad ones scan all features.
func selectiveFilter(r *rand.Rand, depth int) (text string, holds func(values []int) bool) {
	if depth == 0 {
		column := r.IntN(3)
		from := r.IntN(20)
		to := from + r.IntN(3)
		return fmt.Sprintf("c%d BETWEEN %d AND %d", column, from, to), func(values []int) bool { return from <= values[column] && values[column] <= to }
	}
	leftText, left := selectiveFilter(r, depth-1)
	rightText, right := selectiveFilter(r, r.IntN(depth))
	if r.IntN(2) == 0 {
		return "(" + leftText + " AND " + rightText + ")", func(values []int) bool { return left(values) && right(values) }
	}
	return "(" + leftText + " OR " + rightText + ")", func(values []int) bool { return left(values) || right(values) }
}

func TestNestedConditionsAgainstModel(t *testing.T) {
	r := rand.New(rand.NewPCG(seed.Get(t), 2))
	s := &sample{layer: &model.Layer{}}
	rows := make([][]int, minIndexedFeatures)
	for id := range rows {
		rows[id] = []int{r.IntN(20), r.IntN(20), r.IntN(20)}
		properties := fmt.Appendf(nil, `{"c0":%d,"c1":%d,"c2":%d}`, rows[id][0], rows[id][1], rows[id][2])
		s.features = append(s.features, reader.Feature{ID: []byte(strconv.Itoa(id)), Properties: properties})
	}
	x := indexOf(t, reader.Schema{}, s.features...)
	s.layer.Properties = x.Columns()
	for _, column := range x.Columns() { // one more column has an index in each round
		attach(t, x, column)
		for range 200 {
			text, holds := selectiveFilter(r, r.IntN(5))
			want := []int{}
			for id, values := range rows {
				if holds(values) {
					want = append(want, id)
				}
			}
			got, err := ask(t.Context(), x, s.layer, geo.Query{Limit: math.MaxInt, Where: s.parse(t, text)})
			if err != nil || got.Matched != len(want) || !slices.Equal(got.ids, want) {
				t.Fatalf("%s: %d features of %d matches, want %d: %v", text, len(got.ids), got.Matched, len(want), err)
			}
		}
	}
}
