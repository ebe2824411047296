package index

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// randomColumns returns an index whose columns mostly draw from one pool each. Rows lack some, and have them in any order.
func randomColumns(t *testing.T, random *rand.Rand, names []string, pools [][]string) *Index {
	t.Helper()
	var content bytes.Buffer
	w := NewWriter(&content, Options{Dialect: dialects.Newest, Schemaless: true})
	w.File("random")
	if err := w.Begin(reader.Schema{}); err != nil {
		t.Fatal(err)
	}
	usual := random.Perm(len(pools))
	for range 12 {
		var members []string
		for _, column := range random.Perm(len(names))[random.IntN(2):] {
			pool := pools[usual[column%len(pools)]]
			if random.IntN(10) == 0 {
				pool = pools[random.IntN(len(pools))]
			}
			members = append(members, strconv.Quote(names[column])+":"+pool[random.IntN(len(pool))])
		}
		if err := w.Add(&reader.Feature{Properties: []byte("{" + strings.Join(members, ",") + "}")}); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	x, err := Load(content.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	return x
}

func TestScanColumnsVisitsEachRowOnceInOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	names := []string{"a", "b", "c", "d", "e"}
	for range 200 {
		x := randomColumns(t, random, names, [][]string{{"1", "null"}, {`"x"`, `{"a":2}`}, {"null"}})
		wanted := names[random.IntN(len(names)):]
		limit := 1 + random.IntN(12)
		var got, want []string
		counts := make([]int, len(wanted))
		x.ScanColumns(wanted, func(column int, value []byte) bool {
			got = append(got, wanted[column]+string(value))
			counts[column]++
			return counts[column] < limit
		})
		seen := map[string]int{}
		for row := range x.Len() {
			for name, value := range rawjson.Members(x.Properties(row)) {
				if slices.Contains(wanted, string(name)) && string(value) != "null" && seen[string(name)] < limit {
					seen[string(name)]++
					want = append(want, string(name)+string(value))
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%d values of %q:\ngot  %q\nwant %q", limit, wanted, got, want)
		}
	}
}

func TestLikelyEpochsAgreeWithParsingEveryValue(t *testing.T) {
	pools := [][]string{
		{"1767225600", "1767312000", `"1767312001"`}, {"1767225600000", "253402214400000", "0"}, {"2e9", "1.7E9", `"-2e9"`}, {"100000000", "-1"},
		{"99999999", "12", "1234.56789"}, {"null", `"NA"`, `"2026-01-02"`, `" "`}, {`"spring"`, `"1-2"`, "true"}, {"95617584000000", "2024010101"},
	}
	names := []string{"created", "a", "b", "updated_at", "c", "d", "e", "f"}
	random := rand.New(rand.NewPCG(3, 4))
	found := 0
	for range 500 {
		x := randomColumns(t, random, names, pools)
		got := x.LikelyEpochs(names...)
		found += len(got)
		for _, name := range names {
			var numbers []float64
			for row := range x.Len() {
				text := bytes.TrimSpace(rawjson.Plain(rawjson.Member(x.Properties(row), name)))
				if isNoTimestamp(text) {
					continue
				}
				number, err := strconv.ParseFloat(string(text), 64)
				if err != nil {
					numbers = nil
					break
				}
				numbers = append(numbers, number)
			}
			want, ok := guessEpoch(name, numbers)
			if guess, has := got[name]; has != ok || (ok && guess != want) {
				t.Fatalf("%s with %v: got %+v, want %+v", name, numbers, guess, want)
			}
		}
	}
	if found < 500 {
		t.Errorf("only %d columns had timestamps", found)
	}
}
