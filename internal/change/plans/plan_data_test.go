package plans

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// The data of a layer are in its own line, in every form of the plan. A layer that changes in nothing else gets one.
func TestDataInThePlan(t *testing.T) {
	modelOf := func(layers ...string) *model.Model {
		m := &model.Model{Services: []model.Service{{ID: "gis"}}, DataSources: []model.DataSource{{ID: "files"}}}
		for _, title := range layers {
			m.Services[0].Layers = append(m.Services[0].Layers, model.Layer{ID: title[:1], Title: title, Service: "gis", DataSource: "files", Pos: model.Position{File: "metadata.json", Line: 3}})
		}
		return m
	}
	before := modelOf("a", "b", "c", "gone")
	after := modelOf("a", "b too", "c", "new")
	after.DataSources[0].Description = "changed"
	plan := Diff(before, after)
	changed := datachange.Summary{Changed: 3, Compared: true}
	var changes []LayerData
	for _, layer := range append(after.Services[0].Layers, before.Services[0].Layers[3]) {
		changes = append(changes, LayerData{Layer: &layer, Change: changed})
	}
	changes[0].Change.Risk = model.RiskCritical
	changes[3].Change.Risk = model.RiskMedium
	plan.AddData(changes)
	var lines []string
	for _, c := range plan.Modified {
		lines = append(lines, strings.Join(append([]string{string(c.Kind), c.ID}, c.Fields...), " "))
		if (c.Kind == KindLayer) != (c.Data != nil) {
			t.Errorf("%s %s has the data %v", c.Kind, c.ID, c.Data)
		}
	}
	if want := []string{"Layer b title features", "Layer a features", "Layer c features", "DataSource files description"}; !slices.Equal(lines, want) {
		t.Errorf("the lines are %q, not %q", lines, want)
	}
	if plan.Added[0].Data == nil || plan.Removed[0].Data == nil {
		t.Error("a new or removed layer has no data")
	}
	if plan.Risk != model.RiskCritical || len(plan.RiskReasons) != 1 || !strings.HasPrefix(plan.RiskReasons[0], "Layer a: ") {
		t.Errorf("the risk is %v because of %q", plan.Risk, plan.RiskReasons)
	}
	var text, wide, markdown bytes.Buffer
	if err := (TextFormat{}).Write(&text, plan); err != nil {
		t.Fatal(err)
	}
	if err := (TextFormat{Wide: true}).Write(&wide, plan); err != nil {
		t.Fatal(err)
	}
	if err := WriteMarkdown(&markdown, plan); err != nil {
		t.Fatal(err)
	}
	for output, want := range map[string]string{
		text.String(): "Layer: c (features): 3 changed", wide.String(): "Layer: c (features) metadata.json:3:0: 3 changed",
		markdown.String(): "Layer `c`: `features` in `metadata.json:3`: **3 changed**",
	} {
		if !strings.Contains(output, want) {
			t.Errorf("%q is not in\n%s", want, output)
		}
	}
	encoded, err := json.Marshal(plan.Modified[2])
	if err != nil || !strings.Contains(string(encoded), `"data":{"added":0,"removed":0,"moved":0,"changed":3,"edited":0,"renumbered":0,"rounded":0,"lostGeometry":0,"before":null,"after":null,"compared":true}`) {
		t.Errorf("%s, %v", encoded, err)
	}
}

// The risk of a loss has its reason first, and never lowers that of the plan.
func TestLossRaisesTheRisk(t *testing.T) {
	for _, test := range []struct {
		before, loss, want model.Risk
		reasons            int
	}{
		{model.RiskLow, model.RiskHigh, model.RiskHigh, 1}, {model.RiskHigh, model.RiskHigh, model.RiskHigh, 2}, {model.RiskCritical, model.RiskHigh, model.RiskCritical, 1}, {model.RiskLow, model.RiskLow, model.RiskLow, 0}, {model.RiskLow, 0, model.RiskLow, 0},
	} {
		plan := Plan{Risk: test.before}
		if test.before > model.RiskLow {
			plan.RiskReasons = []string{"other"}
		}
		plan.AddData([]LayerData{{Layer: &model.Layer{ID: "trees"}, Change: datachange.Summary{Compared: true, Before: new(int), Risk: test.loss}}})
		if plan.Risk != test.want || len(plan.RiskReasons) != test.reasons || (test.reasons == 2 && plan.RiskReasons[1] != "other") {
			t.Errorf("%v and %v: %v, %q", test.before, test.loss, plan.Risk, plan.RiskReasons)
		}
	}
	var many []LayerData
	for range maxRiskReasons + 2 {
		many = append(many, LayerData{Layer: &model.Layer{ID: "trees"}, Change: datachange.Summary{Risk: model.RiskHigh}})
	}
	plan := Plan{Risk: model.RiskLow}
	plan.AddData(many)
	if n := len(plan.RiskReasons); n != maxRiskReasons+1 || plan.RiskReasons[n-1] != "and 2 more" {
		t.Errorf("the reasons are %q", plan.RiskReasons)
	}
}

func TestLossInWords(t *testing.T) {
	for want, change := range map[string]datachange.Summary{
		"900 of 1,000 features are removed":          {Removed: 900, Before: new(1000), Compared: true},
		"at least 900 of 1,000 features are removed": {Before: new(1000), After: new(100)},
		"nobody knows how many features are removed": {},
	} {
		if got := lossText(change); got != want {
			t.Errorf("%q, not %q", got, want)
		}
	}
}

// A line names the three most changed columns, and its wide form all of them.
func TestColumnsInWords(t *testing.T) {
	change := datachange.Summary{
		Changed: 100, Edited: 13, Before: new(100), Compared: true,
		Columns: &datachange.ColumnChanges{Changed: map[string]int{"a": 1, "b": 13, "c": 2, "d": 9, "e": 1, "guid": 100, "stamp": 95}},
	}
	plan := Plan{Risk: model.RiskLow, Modified: []Change{{Kind: KindLayer, ID: "streets", Data: &change}}}
	var text, wide strings.Builder
	if err := errors.Join((TextFormat{}).Write(&text, plan), (TextFormat{Wide: true}).Write(&wide, plan)); err != nil {
		t.Fatal(err)
	}
	for got, want := range map[string]string{
		text.String(): ": 13 changed, of 100; mostly b, d, c (2 more columns); guid, stamp change in nearly all 100\n",
		wide.String(): ": 13 changed, of 100; changes in b (13), d (9), c (2), a (1), e (1); guid (100), stamp (95) change in nearly all 100\n",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is not in\n%s", want, got)
		}
	}
}
