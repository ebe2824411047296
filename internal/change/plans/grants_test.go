package plans

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// csvModel has a layer for each "NAME ACCESS". All of their files have the same .csvt.
func csvModel(t *testing.T, layers ...string) *model.Model {
	t.Helper()
	var sources, definitions []string
	var data []model.DataFile
	for _, layer := range layers {
		name, access, _ := strings.Cut(layer, " ")
		sources = append(sources, fmt.Sprintf(`{"id":%q,"type":"CSV","path":"/%[1]s.csv"}`, name))
		definitions = append(definitions, fmt.Sprintf(`{"id":%q,"title":"T","datasource":%[1]q,"access":%q}`, name, access))
		data = append(data, model.DataFile{Path: name + ".csv", SHA256: name, Size: 1}, model.DataFile{Path: name + ".csvt", SHA256: "types", Size: 1})
	}
	metadata := fmt.Sprintf(`{"datasources":[%s],"services":[{"id":"s","title":"S","layers":[%s]}]}`,
		strings.Join(sources, ","), strings.Join(definitions, ","))
	parsed := parser.ParseWith(model.NewestDialect, "e", []parser.File{{Path: parser.MetadataPath("e"), Content: []byte(metadata)}}, data)
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return parsed.Model
}

func TestEqualSidecarsDoNotIdentifyData(t *testing.T) {
	nests := csvModel(t, "nests private")
	both := csvModel(t, "nests private", "benches public")
	stored := nests.RestrictionsIn(model.Dialect(5))
	if !strings.Contains(fmt.Sprint(stored), "nests.csvt") {
		t.Errorf("the stored form has changed: %v", stored)
	}
	if plan := Diff(nests.Restricted(stored), both); plan.Risk != model.RiskMedium {
		t.Errorf("an unrelated layer is added: %v", plan.Reasons)
	}
	exposures := both.Exposures()
	kept := both.KeptPrivate(stored)
	if len(exposures)+len(kept) > 0 {
		t.Errorf("an unrelated layer exposes %v, and %v is kept private", exposures, kept)
	}
	if plan := Diff(nests.Restricted(stored), csvModel(t, "nests public")); plan.Risk != model.RiskCritical {
		t.Errorf("the private file is published: %v", plan.Reasons)
	}
}

func TestOnlyKnownPreviewsAreExemptFromExposures(t *testing.T) {
	public := csvModel(t, "nests public")
	public.Environment = "prod"
	for name, want := range map[string]int{"production": 1, "prod-eu": 1, "live": 1, "Staging": 0, "dev": 0} {
		private := *csvModel(t, "nests private")
		private.Environment = name
		private.Settings.Ogc.Private = true
		here := private.Exposures(public)
		there := public.Exposures(&private)
		if len(here) != want || len(there) != want {
			t.Errorf("%s: %v and %v, want %d each", name, here, there, want)
		}
	}
}
