//go:build system

package postgis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestFreshnessOfATableOnlyWarns(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "fresh", homesSchema+`;
		ALTER TABLE homes ADD zoned timestamptz, ADD plain timestamp, ADD day date;
		UPDATE homes SET zoned = now() - interval '35 h', plain = now() AT TIME ZONE 'UTC' - interval '35 h', day = current_date - 3 WHERE id = 1`)
	for rule, want := range map[string]string{
		`"within": "36h", "column": "zoned"`: "",
		`"within": "34h", "column": "zoned"`: `"fresh: zoned within 34h" fails`,
		`"within": "36h", "column": "plain"`: "",
		`"within": "34h", "column": "plain"`: "no value of plain is that recent",
		`"within": "96h", "column": "day"`:   "",
		`"within": "24h", "column": "day"`:   "no value of day",
		`"within": "24h", "column": "name"`:  "expected date or datetime",
		`"within": "24h", "column": "zone"`:  `did you mean "zoned"`,
	} {
		served := newPlanner(t, d.connection(), homesLayer("homes", "homes", listsName, `"filter": "status = 'open'"`, `"checks": [{"fresh": {`+rule+`}}]`)).served
		problems := compare.ValidateTables(t.Context(), served)
		if model.HasErrors(problems) || (len(problems) == 0) != (want == "") || !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("%s: %v, want %q", rule, problems, want)
		}
		if problems := compare.CheckTable(t.Context(), served.Layers()[0]); len(problems) > 0 {
			t.Errorf("%s holds an activation: %v", rule, problems)
		}
	}
}
