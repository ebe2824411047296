package compare

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"strconv"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/encoding/wkb"

	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// capturedModel returns a version with a captured layer, bound to a capture that has one row for each remark.
func (s store) capturedModel(t *testing.T, dialect model.Dialect, remarks []string) *model.Model {
	t.Helper()
	const metadata = `{datasources: [{id: db, type: PostgreSQL, connectionString: "${DB}", capture: {every: 1h}}],
  services: [{id: s, title: S, layers: [{id: halls, title: H, datasource: db, table: halls, geometryColumn: g, geometryType: Point, srid: 4326}]}]}`
	files := []parser.File{{Path: "environments/production/metadata.yaml", Content: []byte(metadata)}}
	parsed := parser.ParseWith(dialect, "production", files, nil)
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	var file bytes.Buffer
	w, err := capturefile.NewWriter(&file, capturefile.Header{Version: capturefile.Version1, Key: "id", All: true, Columns: []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID},
		{Name: "g", Type: capturefile.TypeGeometry, LayerSRID: 4326, SRID: 4326},
		{Name: "remarks", Type: "string", Natural: true},
	}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for i, remark := range remarks {
		place := wkb.MustMarshal(orb.Point{10 + float64(i)/100, 50})
		err = errors.Join(err, w.Cell([]byte(strconv.Itoa(i+1))), w.Cell(place), w.Cell([]byte(strconv.Quote(remark))))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	hash := fmt.Sprintf("%x", sha256.Sum256(file.Bytes()))
	s[hash] = file.Bytes()
	return capture.Binding{"db:halls": {SHA256: hash, Size: int64(file.Len())}}.Apply(parsed.Model)
}

// A captured table can go for years without a deployment, so the dialect of its version must not decide what is held back.
func TestLoadsAreJudgedAlikeInEveryDialect(t *testing.T) {
	load := func(rows, edits int, remark string) (remarks []string) {
		for i := range rows {
			text := fmt.Sprint("hall ", i)
			if i < edits {
				text += remark
			}
			remarks = append(remarks, text)
		}
		return remarks
	}
	for name, test := range map[string]struct {
		before, after []string
		want          string
	}{
		"a correction":                    {load(100, 0, ""), load(100, 1, ", renovated"), ""},
		"phone numbers joined by a slash": {load(100, 0, ""), load(100, 1, ", key: 07700900007/07700900008"), model.SignContactDetails},
		"a third of the values change":    {load(100, 0, ""), load(100, 33, ", renovated"), model.ReasonChangeLimit},
		"a small layer loses two rows":    {load(6, 0, ""), load(4, 0, ""), model.ReasonChangeLimit},
	} {
		for dialect := model.Dialect(dialects.Captures); dialect <= dialects.Newest; dialect++ {
			s := store{}
			before := s.capturedModel(t, dialect, test.before)
			after := s.capturedModel(t, dialect, test.after)
			plan := plans.Plan{Risk: model.RiskLow}
			plan.AddData(new(Comparer).Models(t.Context(), before, after, s.open))
			if got := distinctCodes(plan); got != test.want || (plan.Risk == model.RiskHigh) != (test.want != "") {
				t.Errorf("%s, in dialect %d: the risk is %v because of %q, want %q", name, dialect, plan.Risk, got, test.want)
			}
		}
	}
}
