package checks

import (
	"bytes"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestOneRecentRowMakesALayerFresh(t *testing.T) {
	now := time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		dates []string
		want  bool
	}{
		"no rows":                  {nil, false},
		"all old":                  {[]string{`"2026-03-01"`, `"2026-03-08"`}, false},
		"only nulls":               {[]string{"null"}, false},
		"one recent row among old": {[]string{`"2026-03-01"`, `"2026-03-10"`, "null"}, true},
		"the day of the limit":     {[]string{`"2026-03-09"`}, true},
	} {
		var file bytes.Buffer
		w := index.NewWriter(&file, index.Options{Dialect: model.NewestDialect})
		err := w.Begin(reader.Schema{Columns: []model.Property{{Name: "seen", Type: "date"}}})
		for _, date := range test.dates {
			err = errors.Join(err, w.Add(&reader.Feature{Properties: fmt.Appendf(nil, `{"seen":%s}`, date)}))
		}
		if err := errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		x, err := index.Load(file.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		got, err := IsFresh(t.Context(), x, &model.Layer{}, &model.Freshness{Column: "seen", Within: 24 * time.Hour}, now)
		if got != test.want || err != nil {
			t.Errorf("%s: got %t and %v, want %t", name, got, err, test.want)
		}
	}
}
