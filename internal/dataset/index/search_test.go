package index

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// sampleColumn makes the values of a column as JSON, and literals to compare them with.
type sampleColumn struct {
	model.Property

	value func(r *rand.Rand, row int) string
	// misfits are values of other types, which one row in twenty has.
	misfits []string
}

func oneOf[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func sampleColumns() []sampleColumn {
	word := func(r *rand.Rand, _ int) string {
		text := oneOf(r, "", "", "Straße der Einheit ", "Улица ", "東京都", "a")
		for range r.IntN(4) {
			text += oneOf(r, "a", "A", "b", "k", "K", "\u212a", "я", "Я", "区", "😀", "\ufffd", "%", `\"`, `\u044f`, "abcdefg")
		}
		return `"` + text + `"`
	}
	number := func(r *rand.Rand, _ int) string {
		digit := strconv.Itoa(r.IntN(10))
		return oneOf(r, "", "", "-") + oneOf(r, digit, digit+".0", digit+".5", digit+"e2", "0.1000000000000000"+digit, "900719925474099"+digit, "900719925474099"+digit+".0",
			"922337203685477580"+digit, "1234567890123456789012"+digit, "1"+strings.Repeat("1234567890", 4)+digit, digit+"e300")
	}
	column := func(name, propertyType string, value func(*rand.Rand, int) string, misfits ...string) sampleColumn {
		return sampleColumn{model.Property{Name: name, Type: propertyType}, value, misfits}
	}
	return []sampleColumn{
		column("name", "string", word),
		column("mixed", "string", word, "7", "true", `["a"]`),
		column("kind", "string", func(r *rand.Rand, _ int) string {
			return oneOf(r, `"open"`, `"open"`, `"open"`, `"closed"`, `"planned"`)
		}),
		column("amount", "number", number, `"7"`, "1e999", "{}"),
		column("serial", "integer", func(_ *rand.Rand, row int) string { return strconv.Itoa(row / 3) }),
		column("lit", "boolean", func(r *rand.Rand, _ int) string { return oneOf(r, "true", "false") }),
		column("day", "date", func(r *rand.Rand, _ int) string {
			return fmt.Sprintf(`"%d-01-%02d"`, oneOf(r, 1960, 2026), 1+r.IntN(9))
		}, `"soon"`),
		column("seen", "datetime", func(r *rand.Rand, _ int) string {
			return fmt.Sprintf(`"2026-01-%02dT%02d:00:00%s"`, 1+r.IntN(9), r.IntN(24), oneOf(r, "Z", "+02:00"))
		}, `"2026-01-03"`, `"2026/01/05 12:00"`),
		column("token", "uuid", func(r *rand.Rand, _ int) string {
			return `"0000000` + oneOf(r, "a", "A", "b") + `-0000-0000-0000-00000000000` + oneOf(r, "c", "D") + `"`
		}),
		column("empty", "string", func(*rand.Rand, int) string { return `"x"` }),
	}
}

// sample is a file with awkward values, and the same rows in a form that the index has not touched.
type sample struct {
	columns  []sampleColumn
	layer    *model.Layer
	features []reader.Feature
	rows     []sampleRow
}

type sampleRow struct {
	cql.Feature // filters in these tests do not ask for more than values

	id     int
	values map[string]any
	at     []float64 // nil without a geometry
}

func (r sampleRow) Value(name string) any { return r.values[name] }

func newSample(r *rand.Rand, count int) *sample {
	s := &sample{columns: sampleColumns(), layer: &model.Layer{}}
	for _, c := range s.columns {
		s.layer.Properties = append(s.layer.Properties, c.Property)
	}
	for id := range count {
		row := sampleRow{id: id, values: map[string]any{}}
		var members []string
		for _, c := range s.columns {
			value := c.value(r, id)
			dice := r.IntN(20)
			switch {
			case dice == 0:
				continue
			case dice == 1 || c.Name == "empty":
				value = "null"
			case dice == 2 && c.misfits != nil:
				value = oneOf(r, c.misfits...)
			}
			members = append(members, fmt.Sprintf("%q:%s", c.Name, value))
			row.values[c.Name] = decodeValue(value)
		}
		feature := reader.Feature{ID: []byte(strconv.Itoa(id)), Properties: []byte("{" + strings.Join(members, ",") + "}")}
		if r.IntN(50) > 0 {
			row.at = []float64{float64(r.IntN(360) - 180), float64(r.IntN(100) - 50)}
			feature.GeoJSON = fmt.Appendf(nil, `{"type":"Point","coordinates":[%v,%v]}`, row.at[0], row.at[1])
		}
		s.features = append(s.features, feature)
		s.rows = append(s.rows, row)
	}
	return s
}

func decodeValue(text string) (value any) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&value); err != nil {
		panic(err)
	}
	if number, isNumber := value.(json.Number); isNumber {
		if parsed, ok := cql.ParseNumber(number.String()); ok {
			return parsed
		}
	}
	return value
}

func (s *sample) literal(r *rand.Rand, c sampleColumn) string {
	value := c.value(r, r.IntN(len(s.rows)))
	if text, isText := decodeValue(value).(string); isText {
		return "'" + text + "'"
	}
	return value
}

func (s *sample) filter(r *rand.Rand, depth int) string {
	if depth > 0 && r.IntN(3) > 0 {
		return oneOf(r, "", "", "NOT ") + "(" + s.filter(r, depth-1) + oneOf(r, " AND ", " AND ", " OR ") + s.filter(r, depth-1) + ")"
	}
	c := oneOf(r, s.columns...)
	not := oneOf(r, "", "", "NOT ")
	dice := r.IntN(10)
	switch {
	case dice == 0:
		return c.Name + " IS " + not + "NULL"
	case dice == 1:
		return fmt.Sprintf("%s %sIN (%s, %s, %s)", c.Name, not, s.literal(r, c), s.literal(r, c), s.literal(r, c))
	case dice == 2:
		return fmt.Sprintf("%s %sBETWEEN %s AND %s", c.Name, not, s.literal(r, c), s.literal(r, c))
	case dice < 7 && (c.Type == "string" || c.Type == "uuid"):
		text := []rune(strings.Trim(s.literal(r, c), "'"))
		pattern := "'" + string(text[:len(text)-r.IntN(min(3, len(text)+1))]) + oneOf(r, "%", "%", "", "_", "%a", "%%") + "'"
		return oneOf(r, c.Name+" "+not+"LIKE "+pattern, "CASEI("+c.Name+") "+not+"LIKE CASEI("+pattern+")")
	}
	return c.Name + oneOf(r, " = ", " = ", " <> ", " < ", " <= ", " > ", " >= ") + s.literal(r, c)
}

func (s *sample) parse(t testing.TB, text string) *cql.Filter {
	t.Helper()
	filter, err := cql.ParseText(text, cql.Schema{Properties: s.layer.Properties, Geometry: "geometry", EPSG: geo.WGS84})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return filter
}

func (s *sample) query(t *testing.T, r *rand.Rand) geo.Query {
	q := geo.Query{Limit: oneOf(r, 1, 3, 10, 10, 100, math.MaxInt), Offset: oneOf(r, 0, 0, 0, 2, 70, r.IntN(len(s.rows)+10))}
	if r.IntN(6) > 0 {
		q.Where = s.parse(t, s.filter(r, r.IntN(3)))
	}
	if r.IntN(8) == 0 {
		at := func() time.Time {
			return oneOf(r, time.Time{}, time.Date(2026, 1, 1+r.IntN(9), r.IntN(24), 0, 0, 0, time.UTC))
		}
		during := &cql.During{Property: oneOf(r, "day", "seen"), From: at(), To: at(), Not: r.IntN(5) == 0}
		q.Where = geo.Restrict(&cql.Filter{Root: during, EPSG: geo.WGS84}, q.Where)
	}
	if r.IntN(4) == 0 {
		q.BBox = &geo.BBox{MinX: float64(r.IntN(360) - 180), MinY: -40, MaxX: float64(r.IntN(360) - 180), MaxY: float64(r.IntN(90) - 40)}
	}
	for _, i := range r.Perm(len(s.columns))[:oneOf(r, 0, 0, 1, 1, 1, 2, 3)] {
		q.Sort = append(q.Sort, geo.Sort{Property: s.columns[i].Name, Descending: r.IntN(2) == 0})
	}
	return q
}

// expected returns the ids of all matches in their order, by testing every row and a stable sort.
func (s *sample) expected(q geo.Query) []int {
	ids := []int{}
	for _, row := range s.rows {
		inBox := q.BBox == nil || row.at == nil || slices.ContainsFunc(q.BBox.Parts(), func(b geo.BBox) bool {
			return b.MinX <= row.at[0] && row.at[0] <= b.MaxX && b.MinY <= row.at[1] && row.at[1] <= b.MaxY
		})
		if inBox && (q.Where == nil || q.Where.Holds(row)) {
			ids = append(ids, row.id)
		}
	}
	keys := make([]any, len(s.rows))
	for _, by := range slices.Backward(q.Sort) {
		c := s.columns[slices.IndexFunc(s.columns, func(c sampleColumn) bool { return c.Name == by.Property })]
		for _, id := range ids {
			keys[id] = cql.Key(s.rows[id].values[c.Name], c.Type)
		}
		slices.SortStableFunc(ids, func(a, b int) int { return cql.CompareSortValues(keys[a], keys[b], by.Descending) })
	}
	return ids
}

// attach builds the indexes of some columns, and returns their files.
func attach(t testing.TB, x *Index, properties ...model.Property) (paths []string) {
	t.Helper()
	for _, p := range properties {
		c := Column{Name: p.Name, Type: cql.KeyType(p.Type)}
		path := filepath.Join(t.TempDir(), "column")
		file, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(x.WriteColumn(t.Context(), c, file), file.Close(), x.AttachColumn(c, path)); err != nil {
			t.Fatal(err)
		}
		paths = append(paths, path)
	}
	return paths
}

// answer is a page with the ids of its features.
type answer struct {
	geo.Page

	ids []int
}

func ask(ctx context.Context, x *Index, layer *model.Layer, q geo.Query) (a answer, err error) {
	a.ids = []int{}
	a.Page, err = x.Query(ctx, layer, q, func(feature []byte) error {
		var id int
		text, _, _ := strings.Cut(string(feature[len(`{"type":"Feature","id":`):]), ",")
		id, err = strconv.Atoi(text)
		a.ids = append(a.ids, id)
		return err
	})
	return a, err
}

// checkPages compares a page, the two after it and the way back with the expected matches, and between the indexes.
func checkPages(t *testing.T, s *sample, q geo.Query, indexes ...*Index) {
	t.Helper()
	want := s.expected(q)
	from := min(q.Offset, len(want))
	to := from + min(q.Limit, len(want)-from)
	for _, forwards := range []bool{true, true, false, false, false, false} {
		var first answer
		for i, x := range indexes {
			got, err := ask(t.Context(), x, s.layer, q)
			if i == 0 {
				first = got
			}
			rightLinks := from == to || ((got.Next != nil) == (to < len(want)) && (got.Previous != nil) == (from > 0))
			if err != nil || got.Matched != len(want) || !slices.Equal(got.ids, want[from:to]) || !rightLinks || !reflect.DeepEqual(got, first) {
				t.Fatalf("index %d, %s, %+v, cursor %+v:\n%d matches, %v, %v\nwant %d, %v", i, q.Where.Key(), q, q.From, got.Matched, got.ids, err, len(want), want[from:to])
			}
		}
		q.Offset = 0
		switch {
		case forwards && first.Next != nil:
			q.From = first.Next
			from = to
			to = min(to+q.Limit, len(want))
		case !forwards && first.Previous != nil:
			q.From = first.Previous
			to = from
			from = max(0, from-q.Limit)
		default:
			return
		}
	}
}

func TestSameAnswersWithAndWithoutColumnIndexes(t *testing.T) {
	r := rand.New(rand.NewPCG(seed.Get(t), 0))
	for _, size := range []struct{ rows, queries int }{{minIndexedFeatures, 300}, {costlyCount + 777, 30}} {
		s := newSample(r, size.rows)
		none := indexOf(t, reader.Schema{}, s.features...)
		some := indexOf(t, reader.Schema{}, s.features...)
		all := indexOf(t, reader.Schema{}, s.features...)
		attach(t, some, s.layer.Properties[2:6]...)
		attach(t, all, s.layer.Properties...)
		all.OnMissingColumn(func(c Column) { t.Errorf("a query did without the index of %v", c) })
		for range size.queries {
			checkPages(t, s, s.query(t, r), none, some, all)
		}
	}
}

// Downloads and deep pages take other paths than short pages, and so do filters with areas.
func TestLargePagesAndAreas(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(2, 0)), maxBuffered+maxBuffered/4)
	none := indexOf(t, reader.Schema{}, s.features...)
	all := indexOf(t, reader.Schema{}, s.features...)
	attach(t, all, s.layer.Properties[:6]...)
	for _, q := range []geo.Query{
		{Limit: math.MaxInt, Sort: []geo.Sort{{Property: "name", Descending: true}}},
		{Limit: 5, Offset: maxBuffered, Sort: []geo.Sort{{Property: "kind"}, {Property: "serial", Descending: true}}},
		{Limit: maxBuffered + 1},
	} {
		q.Where = s.parse(t, "serial > 10")
		checkPages(t, s, q, none, all)
	}
	// The matches are at the end of the file, so a walk from its beginning gives up.
	checkPages(t, s, geo.Query{Limit: 2, Where: s.parse(t, "serial > 6000")}, all)
	for _, filter := range []string{"kind = 'open'", "serial = 100"} {
		want := s.expected(geo.Query{Where: s.parse(t, filter), BBox: &geo.BBox{MinX: -170, MinY: -40, MaxX: 60, MaxY: 45}})
		want = slices.DeleteFunc(want, func(id int) bool { return s.rows[id].at == nil })
		got, err := ask(t.Context(), all, s.layer, geo.Query{Limit: math.MaxInt, Where: s.parse(t, filter+" AND S_INTERSECTS(geometry, BBOX(-170,-40,60,45))")})
		if err != nil || !slices.Equal(got.ids, want) {
			t.Errorf("%s in an area: %d features, want %d: %v", filter, len(got.ids), len(want), err)
		}
	}
}

// Expected order: exact fractions.
func TestColumnOrderOfLargeNumbers(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 0))
	numbers := make([]*big.Rat, minIndexedFeatures)
	features := make([]reader.Feature, minIndexedFeatures)
	want := make([]int, len(features))
	for i := range features {
		text := sampleColumns()[3].value(r, i)
		numbers[i], _ = new(big.Rat).SetString(text)
		features[i] = reader.Feature{ID: []byte(strconv.Itoa(i)), Properties: []byte(`{"n":` + text + `}`)}
		want[i] = i
	}
	slices.SortStableFunc(want, func(a, b int) int { return numbers[a].Cmp(numbers[b]) })
	x := indexOf(t, reader.Schema{}, features...)
	attach(t, x, x.Columns()...)
	got, err := ask(t.Context(), x, &model.Layer{}, geo.Query{Limit: math.MaxInt, Sort: []geo.Sort{{Property: "n"}}})
	if err != nil || !slices.Equal(got.ids, want) {
		t.Errorf("%v, %v, want %v", got.ids, err, want)
	}
}

// A cursor stays valid when its feature and its value have left the file.
func TestCursorOfAMissingFeature(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(4, 0)), minIndexedFeatures)
	none := indexOf(t, reader.Schema{}, s.features...)
	all := indexOf(t, reader.Schema{}, s.features...)
	attach(t, all, s.layer.Properties...)
	for _, descending := range []bool{false, true} {
		q := geo.Query{Limit: math.MaxInt, Sort: []geo.Sort{{Property: "serial", Descending: descending}}}
		ordered := s.expected(q)
		split := slices.IndexFunc(ordered, func(id int) bool { return (id/3 > 100) != descending })
		for before, want := range map[bool][]int{true: ordered[:split], false: ordered[split:]} {
			q.From = &geo.Cursor{Key: q.Order("id"), Value: geo.SortKey{new("100.5"), new("7:gone")}.String(), Before: before}
			for _, x := range []*Index{none, all} {
				if got, err := ask(t.Context(), x, s.layer, q); err != nil || !slices.Equal(got.ids, want) {
					t.Errorf("descending %t, before %t: %d features, want %d: %v", descending, before, len(got.ids), len(want), err)
				}
			}
		}
	}
}

func TestCursorsWithoutTheFilterOfTheLayer(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(4, 0)), 20)
	s.layer.Filter = "serial < 0"
	checkPages(t, s, geo.Query{Limit: 2}, indexOf(t, reader.Schema{}, s.features...))
}

// countdown is a context that ends after it was asked so often, and goes on counting.
type countdown struct {
	context.Context //nolint:containedctx // it is one

	left int
}

func (c *countdown) Err() error {
	c.left--
	if c.left < 0 {
		return context.Canceled
	}
	return nil
}

func TestSortsEndWithTheirContext(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(5, 0)), 4000)
	x := indexOf(t, reader.Schema{}, s.features...)
	for name, work := range map[string]func(context.Context) error{
		"query": func(ctx context.Context) error {
			_, err := ask(ctx, x, s.layer, geo.Query{Limit: 1, Offset: 3000, Sort: []geo.Sort{{Property: "name"}, {Property: "amount"}}})
			return err
		},
		"build": func(ctx context.Context) error {
			return x.WriteColumn(ctx, Column{"name", "string"}, new(strings.Builder))
		},
	} {
		whole := &countdown{Context: t.Context(), left: math.MaxInt}
		if err := work(whole); err != nil {
			t.Fatal(err)
		}
		checks := math.MaxInt - whole.left
		if checks < len(s.rows) {
			t.Errorf("%s checks its context %d times", name, checks)
		}
		// Pivots are random, so another run may need a few checks less. The last step stays well before the end.
		const steps = 20
		for step := range steps {
			left := step * checks / steps
			ctx := &countdown{Context: t.Context(), left: left}
			if err := work(ctx); !errors.Is(err, context.Canceled) || ctx.left < -20 {
				t.Errorf("%s, ended at check %d: %v after %d more", name, left, err, -ctx.left)
			}
		}
	}
}

// A sort checks its context each time it reads a value, so the checks count its work.
func TestDeepPagesSortOnlyThemselves(t *testing.T) {
	for _, rows := range []int{1000, 4000} {
		s := newSample(rand.New(rand.NewPCG(5, 0)), rows)
		q := geo.Query{Limit: 10, Offset: rows / 2, Sort: []geo.Sort{{Property: "serial"}, {Property: "name"}, {Property: "amount"}}}
		ctx := &countdown{Context: t.Context(), left: math.MaxInt}
		got, err := ask(ctx, indexOf(t, reader.Schema{}, s.features...), s.layer, q)
		if want := s.expected(q)[q.Offset:][:q.Limit]; err != nil || !slices.Equal(got.ids, want) {
			t.Errorf("%v, %v, want %v", got.ids, err, want)
		}
		if reads := math.MaxInt - ctx.left; 2*reads > 3*rows {
			t.Errorf("%d values read for a page among %d rows", reads, rows)
		}
	}
}

func TestQueriesHoldNoLock(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(6, 0)), minIndexedFeatures)
	x := indexOf(t, reader.Schema{}, s.features...)
	attach(t, x, s.layer.Properties[0])
	inner := &interrupting{Context: t.Context()}
	inner.meanwhile = func() { checkPages(t, s, geo.Query{Limit: 3, Sort: []geo.Sort{{Property: "name"}}}, x) }
	if _, err := ask(inner, x, s.layer, geo.Query{Limit: 1, Sort: []geo.Sort{{Property: "amount"}, {Property: "name"}}}); err != nil || inner.meanwhile != nil {
		t.Errorf("the sort was not interrupted: %v", err)
	}
}

// interrupting is a context that calls a function when it is first asked whether it has ended.
type interrupting struct {
	context.Context //nolint:containedctx // it is one

	meanwhile func()
}

func (c *interrupting) Err() error {
	if meanwhile := c.meanwhile; meanwhile != nil {
		c.meanwhile = nil
		meanwhile()
	}
	return nil
}

func TestIndexedQueriesStartFromTheMostSelectiveTerm(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(7, 0)), 3000)
	x := indexOf(t, reader.Schema{}, s.features...)
	attach(t, x, s.layer.Properties...)
	v, err := x.view(s.layer, geo.Query{})
	if err != nil {
		t.Fatal(err)
	}
	small := &geo.BBox{MinX: 0, MinY: 0, MaxX: 10, MaxY: 10}
	large := &geo.BBox{MinX: -170, MinY: -50, MaxX: 170, MaxY: 50}
	for _, test := range []struct {
		filter string
		box    *geo.BBox
		most   int
	}{
		{"serial = 7", nil, 3},
		{"kind = 'open' AND serial BETWEEN 500 AND 509", nil, 30},
		{"name LIKE '%a%' AND serial IN (1, 2)", large, 6},
		{"serial = 1 OR (serial = 2 AND lit = TRUE) OR empty IS NOT NULL", nil, 6},
		{"CASEI(name) LIKE CASEI('УЛИЦА Я%')", nil, 150},
		{"kind = 'open'", small, 250},
		{"kind = 'open' AND S_INTERSECTS(geometry, BBOX(0,0,10,10))", nil, 250},
	} {
		err := x.withColumns(func(columns *columnLease) error {
			search, err := x.newSearch(t.Context(), s.layer, geo.Query{Limit: 1, Where: s.parse(t, test.filter), BBox: test.box}, &v, columns)
			if err == nil && (search.candidates == 0 || search.candidates > test.most) {
				err = fmt.Errorf("%d candidates, want at most %d", search.candidates, test.most)
			}
			return err
		})
		if err != nil {
			t.Errorf("%s: %v", test.filter, err)
		}
	}
}

func TestRememberedCountsDependOnFilterAndBox(t *testing.T) {
	s := newSample(rand.New(rand.NewPCG(8, 0)), 3*costlyCount)
	x := indexOf(t, reader.Schema{}, s.features...)
	if _, err := ask(&countdown{Context: t.Context(), left: 5}, x, s.layer, geo.Query{Limit: 5, Where: s.parse(t, "kind = 'open'")}); err == nil {
		t.Fatal("the query was not cancelled")
	}
	for _, filter := range []string{"kind = 'open'", "kind = 'closed'"} {
		for _, box := range []*geo.BBox{nil, {MinX: -180, MinY: -50, MaxX: 100, MaxY: 50}, {MinX: -180, MinY: -50, MaxX: 120, MaxY: 50}} {
			checkPages(t, s, geo.Query{Limit: 5, Where: s.parse(t, filter), BBox: box}, x)
		}
	}
	if x.counts.Len() != 6 {
		t.Errorf("%d counts are remembered", x.counts.Len())
	}
}
