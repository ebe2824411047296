package plans

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

func TestNarrowingTheZoomRangeIsMedium(t *testing.T) {
	before := stopsWith(model.NewestDialect, "pg", "minZoom: 5, maxZoom: 15").Model
	for members, want := range map[string]model.Risk{
		"minZoom: 6, maxZoom: 15": model.RiskMedium, "minZoom: 5, maxZoom: 14": model.RiskMedium, "minZoom: 6": model.RiskMedium,
		"minZoom: 5": model.RiskLow, "maxZoom: 15": model.RiskLow,
	} {
		if plan := Diff(before, stopsWith(model.NewestDialect, "pg", members).Model); plan.Risk != want || len(plan.Modified) != 1 {
			t.Errorf("%s: want %v, got %+v", members, want, plan)
		}
	}
}

// stopsWith parses a layer with more members, which begin on line 7. The data source "csv" is a file of the repository.
func stopsWith(dialect model.Dialect, source, members string) parser.Parsed {
	const metadata = `dataSources: [{id: csv, type: CSV, path: data/a}, {id: pg, type: PostgreSQL, connectionString: Host=db}]
services:
- id: s
  title: S
  layers:
  - {id: stops, title: Stops, datasource: %s, table: t, geometryColumn: g, geometryType: Point, srid: 4326,
%s}`
	return parser.ParseWith(dialect, "production", []parser.File{
		{Path: "environments/common/data/a"},
		{Path: "environments/production/metadata.yaml", Content: fmt.Appendf(nil, metadata, source, "    "+members)},
	}, nil)

}
