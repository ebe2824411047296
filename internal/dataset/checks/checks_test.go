package checks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// row has the columns a and b. Both take their values from one small set, and may be null.
type row struct {
	A *int `json:"a"`
	B *int `json:"b"`
}

// firstLine is the line of the first row, after a header.
const firstLine = 2

func indexOf(t *testing.T, rows []row) *index.Index {
	t.Helper()
	var file bytes.Buffer
	w := index.NewWriter(&file, index.Options{Dialect: model.NewestDialect})
	errs := []error{w.Begin(reader.Schema{Columns: []model.Property{{Name: "a", Type: "integer"}, {Name: "b", Type: "integer"}}})}
	for i, r := range rows {
		properties, err := json.Marshal(r)
		errs = append(errs, err, w.Add(&reader.Feature{Line: firstLine + i, Properties: properties}))
	}
	errs = append(errs, w.Close())
	x, err := index.Load(file.Bytes())
	if err := errors.Join(append(errs, err)...); err != nil {
		t.Fatal(err)
	}
	return x
}

func equal(a, b *int) bool { return a != nil && b != nil && *a == *b }

// wantedEnding returns how the message about some failing lines ends.
func wantedEnding(lines []string) string {
	switch {
	case len(lines) == 1:
		return fmt.Sprintf(": line %s of stops.csv", lines[0])
	case len(lines) <= 5:
		return fmt.Sprintf(": lines %s of stops.csv", strings.Join(lines, ", "))
	}
	return fmt.Sprintf(": lines %s of stops.csv, and %d more", strings.Join(lines[:5], ", "), len(lines)-5)
}

// The model compares each row with every other, and treats nulls as SQL does.
func TestChecksAgainstModel(t *testing.T) {
	seed.Run(t, 200, func(t *testing.T, random *rand.Rand) {
		value := func() *int { return seed.Pick(random, nil, new(0), new(1), new(2), new(random.IntN(50))) }
		rows := make([]row, random.IntN(20))
		for i := range rows {
			rows[i] = row{value(), value()}
		}
		repeats := func(same func(a, b row) bool) func(int) bool {
			return func(i int) bool {
				others := slices.Delete(slices.Clone(rows), i, i+1)
				return slices.ContainsFunc(others, func(other row) bool { return same(rows[i], other) })
			}
		}
		x := indexOf(t, rows)
		for _, test := range []struct {
			check model.Check
			fails func(row int) bool
		}{
			{model.Check{Unique: []string{"a"}}, repeats(func(x, y row) bool { return equal(x.A, y.A) })},
			{model.Check{Unique: []string{"a", "b"}}, repeats(func(x, y row) bool { return equal(x.A, y.A) && equal(x.B, y.B) })},
			{model.Check{Every: "b < 2"}, func(i int) bool { return rows[i].B == nil || *rows[i].B >= 2 }},
		} {
			var lines []string
			for i := range rows {
				if test.fails(i) {
					lines = append(lines, strconv.Itoa(firstLine+i))
				}
			}
			// The filter hides all rows, which are checked all the same.
			failures := Run(t.Context(), x, &model.Layer{Filter: "a < 0", Checks: []model.Check{test.check}}, "stops.csv")
			if len(failures) != min(1, len(lines)) || (len(lines) > 0 && !strings.HasSuffix(failures[0].Problem.Message, wantedEnding(lines))) {
				t.Errorf("%s fails in the lines %v: %+v", test.check, lines, failures)
			}
		}
	})
}

func TestCountIncludesBothEnds(t *testing.T) {
	layer := &model.Layer{Checks: []model.Check{{Count: &model.CountRange{Min: new(2), Max: new(3)}}}}
	for rows, want := range []int{1, 1, 0, 0, 1} {
		if failures := Run(t.Context(), indexOf(t, make([]row, rows)), layer, "stops.csv"); len(failures) != want {
			t.Errorf("%d rows: %+v", rows, failures)
		}
	}
}

func TestEachFailureHasTheSeverityOfItsCheck(t *testing.T) {
	layer := &model.Layer{Checks: []model.Check{
		{Every: "a = 1", Severity: model.Error},
		{Every: "a = 2", Severity: model.Warning},
		{Every: "a = 3", Severity: model.Error},
		{Unique: []string{"c"}, Severity: model.Warning}, // it cannot be evaluated
	}}
	var got []string
	for _, f := range Run(t.Context(), indexOf(t, []row{{A: new(1)}}), layer, "stops.csv") {
		got = append(got, fmt.Sprint(f.Problem.Field, " is an error: ", f.Problem.Severity == model.Error))
	}
	if want := []string{"checks[1] is an error: false", "checks[2] is an error: true", "checks[3] is an error: true"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestCancelledCheckDoesNotPass(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	layer := &model.Layer{Checks: []model.Check{{Every: "a = 1"}, {Unique: []string{"a"}}}}
	if failures := Run(ctx, indexOf(t, []row{{A: new(1)}}), layer, "stops.csv"); len(failures) != len(layer.Checks) {
		t.Errorf("%+v", failures)
	}
}

func TestFailedCheckOfACaptureNamesOnlyPublicIDs(t *testing.T) {
	var file bytes.Buffer
	w := index.NewWriter(&file, index.Options{Dialect: model.NewestDialect})
	w.SetKeyColumn("id")
	errs := []error{w.Begin(reader.Schema{Columns: []model.Property{{Name: "a", Type: "integer"}}})}
	for a, id := range []string{"17", `"x-23"`, "40"} {
		errs = append(errs, w.Add(&reader.Feature{ID: []byte(id), Properties: fmt.Appendf(nil, `{"a":%d}`, a)}))
	}
	errs = append(errs, w.Close())
	x, err := index.Load(file.Bytes())
	if err := errors.Join(append(errs, err)...); err != nil {
		t.Fatal(err)
	}
	for want, layer := range map[string]model.Layer{
		`: ids 17, "x-23" of gis:stops`:               {},
		`: id 17 of gis:stops; record 2 of gis:stops`: {Filter: "a <> 1"},
		`: records 1, 2 of gis:stops`:                 {Private: true},
	} {
		layer.Checks = []model.Check{{Every: "a = 2"}}
		failures := Run(t.Context(), x, &layer, "gis:stops")
		if len(failures) != 1 || !strings.HasSuffix(failures[0].Problem.Message, want) {
			t.Errorf("%+v, want a message that ends with %s", failures, want)
		}
	}
}
