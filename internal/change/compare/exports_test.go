package compare

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
)

// wells writes the wells from first to last. Their ids begin with firstID.
func wells(first, last, firstID int) string {
	var features []string
	for n := first; n <= last; n++ {
		features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"ref":"W%d","zip":"0%d","depth":%d},"geometry":{"type":"Point","coordinates":[%.9f,%.9f]}}`,
			firstID+n-first, n, 1060+n, 10+n, 11.500000012+0.01*float64(n), 48.100000034+0.005*float64(n)))
	}
	return collection(features...)
}

// edit replaces regular expressions, given in turns with their replacements.
func edit(text string, pairs ...string) string {
	for i := 0; i < len(pairs); i += 2 {
		text = regexp.MustCompile(pairs[i]).ReplaceAllString(text, pairs[i+1])
	}
	return text
}

func areas(geometries ...string) string {
	for i, g := range geometries {
		geometries[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"name":"area %[1]d"},"geometry":{"type":%s}}`, i+1, g)
	}
	return collection(geometries...)
}

func listing(names ...string) (layer model.Layer) {
	for _, name := range names {
		layer.Properties = append(layer.Properties, model.Property{Name: name, Type: "string"})
	}
	return layer
}

// I19: the plan says what an export does for readers, has the risk of that, and never has a value of a feature.
func TestPlansOfExports(t *testing.T) {
	const (
		low    = model.RiskLow
		medium = model.RiskMedium
		high   = model.RiskHigh
	)
	const (
		position = `\[([\d.]+),([\d.]+)\]`
		polygon  = `"Polygon","coordinates":`
	)
	const newIDs = " feature ids change, so links to these features break"
	six := wells(1, 6, 1)
	many := wells(1, 20, 1)
	noIDs := edit(six, `"id":\d,`, "")
	phones := edit(six, `"depth"`, `"owner_phone":"ext. 555","depth"`)
	rowNumbers := func(text string) string {
		return edit(text, `"id":(\d),"properties":\{[^}]*`, `"id":$1,"properties":{"row":$1`)
	}
	squares := areas(polygon+`[[[10,48],[11,48],[11,49],[10,49],[10,48]]]`, polygon+`[[[12,48],[13,48],[13,49],[12,49],[12,48]]]`, polygon+`[[[14,48],[15,48],[15,49],[14,49],[14,48]]]`)
	for name, test := range map[string]struct {
		before, after    string
		old, next        model.Layer
		risk             model.Risk
		want, reason     string
		breaking         bool
		warning, problem string
	}{
		"row numbers":             {before: six, after: wells(2, 6, 1), risk: low, want: "1 removed, of 6; 5" + newIDs + " (ref is stable: set idColumn: ref)"},
		"row numbers in a column": {before: rowNumbers(six), after: rowNumbers(wells(2, 6, 1)), risk: low, want: "1 removed, 5 changed, of 6; changes in row; 5" + newIDs},
		"all new ids":             {before: six, after: wells(1, 6, 101), risk: low, want: "6" + newIDs + " (ref is stable: set idColumn: ref)"},
		"a key with a gap": {before: edit(many, `"zip":"\d+","depth":\d+`, `"zip":"a"`, "W20", "W19"), after: edit(wells(1, 20, 101), `"zip":"\d+","depth":\d+`, `"zip":"a"`, "W20", "W19"),
			risk: low, want: "20" + newIDs + " (ref is stable: fix its 1 missing or repeated value, and set idColumn: ref)"},
		"no ids":            {before: noIDs, after: edit(noIDs, `:13`, ":99"), risk: low, want: "1 changed, of 6; changes in depth"},
		"one id twice":      {before: six, after: edit(wells(1, 7, 1), `"id":7`, `"id":6`), risk: high, want: "1 added, of 6", warning: "the same id"},
		"only the id stays": {before: six, after: edit(six, "W3", "X", "01063", "0", ":13", ":1", `11\.53`, "11.535"), risk: low, want: "1 moved (370 m), of 6; changes in depth, ref, zip"},
		"no geometries": {before: six, after: edit(six, `\{"type":"Point[^}]*\}`, "null"), risk: high,
			want: "6 lose their geometry, of 6", reason: "6 of 6 features are removed or lose their geometry", warning: "no feature has a geometry"},
		"swapped axes":  {before: noIDs, after: edit(noIDs, position, "[$2,$1]"), risk: high, want: "6 moved (median 5,300 km), of 6", reason: "6 of 6 features move far"},
		"half move far": {before: six, after: edit(six, `11\.5([123])`, "12.5$1"), risk: low, want: "3 moved (median 74 km), of 6"},
		"a new survey":  {before: six, after: edit(six, `0000012`, "01"), risk: low, want: "6 moved (median 7 m), of 6"},
		"others nearby": {before: six, after: edit(six, `0000012`, "01", "W", "X", `"010`, `"990`), risk: high,
			want: "6 moved (median 7 m), of 6; changes in ref, zip", reason: "6 of 6 features are replaced by others"},
		"others without ids": {before: noIDs, after: edit(wells(11, 16, 1), `"id":\d,`, ""), risk: high, want: "6 added, 6 removed, of 6", reason: "6 of 6 features are removed"},
		"an emptied column":  {before: six, after: edit(six, `"0106[12]"`, "null", `"0106[34]"`, `""`), risk: high, want: "4 changed, of 6; changes in zip", reason: "values are lost in the column zip"},
		"half of a column":   {before: six, after: edit(six, `"0106[123]"`, "null"), risk: low, want: "3 changed, of 6; changes in zip"},
		"a rewritten column": {before: many, after: edit(many, `"zip":"0`, `"zip":"1`, `"depth":13`, `"depth":99`), risk: low, want: "1 changed, of 20; changes in depth; zip changes in all 20"},
		"nine of ten":        {before: many, after: edit(many, `"zip":"0`, `"zip":"1`, `1106([12])`, "0106$1"), risk: low, want: "zip changes in 18 of 20"},
		"rounded and edited": {before: six, after: edit(six, `0+(12|34)\b`, "", `:13`, ":99"), risk: low, want: "1 changed, 6 rounded, of 6; changes in depth"},
		"the same shapes": {before: squares, risk: low, want: "3 rounded, of 3", after: areas(polygon+`[[[10,48],[10,49],[11,49],[11,48],[10,48]]]`,
			`"MultiPolygon","coordinates":[[[[12,48],[13,48],[13,49],[12,49],[12,48]]]]`, polygon+`[[[15,48],[15,49],[14,49],[14,48],[15,48]]]`)},
		"flawed rings":     {before: squares, after: edit(squares, `,\[12,48\]\]`, "]", `\[14,48\]\]`, "[14,48]],[[14.5,48.5],[14.5,48.5]]"), risk: low, want: "no feature changes", warning: "repaired"},
		"a property twice": {before: six, after: edit(six, `"ref":"W3"`, `"ref":"W3","ref":"W3"`), risk: low, want: "no feature changes", warning: "twice"},
		"an incomplete export": {before: six, after: edit(wells(1, 4, 1), `"features"`, `"properties":{"exceededTransferLimit":true},"features"`), risk: high,
			want: "2 removed, of 6", reason: "the export says that it is incomplete", warning: "incomplete"},

		"a new column":     {before: six, after: phones, risk: high, want: "publishes the column owner_phone"},
		"a lost column":    {before: phones, after: six, risk: high, want: "removes the column owner_phone", breaking: true},
		"a renamed column": {before: six, after: edit(six, "depth", "DEPTH_M"), risk: high, want: "depth is renamed to DEPTH_M", breaking: true},
		"lost zeros":       {before: six, after: edit(six, `"0(\d+)"`, "$1"), risk: high, want: "6 changed, of 6; changes in zip; zip changes from string to integer", breaking: true},
		"numbers as texts": {before: six, after: edit(six, `"depth":(\d+)`, `"depth":"$1"`), risk: high, want: "depth changes from integer to string", breaking: true},
		"a hidden column":  {before: six, after: phones, old: listing("ref"), next: listing("ref"), risk: low, want: "new and not published: owner_phone"},
		"hidden values":    {before: phones, after: edit(phones, "555", "666"), old: listing("ref"), next: listing("ref"), risk: low, want: "no feature changes"},
		"a hidden key":     {before: noIDs, after: edit(noIDs, "01063", "x", `11\.53`, "11.535"), old: listing("zip"), next: listing("zip"), risk: low, want: "1 added, 1 removed, of 6"},
		"a listed column":  {before: phones, after: phones, old: listing("ref"), next: listing("ref", "owner_phone"), risk: medium, want: "publishes the column owner_phone"},
		"a deleted list":   {before: phones, after: phones, old: listing("ref", "zip"), risk: high, want: "publishes every column of the file; publishes the columns owner_phone, depth"},
		"a new list":       {before: six, after: six, next: listing("ref", "zip"), risk: high, want: "publishes only the columns ref, zip; removes the column depth", breaking: true},

		"cut off": {before: six, after: six[:500], problem: "data/trees.geojson"},
		"metres":  {before: six, after: edit(six, `11\.`, "1281281."), problem: "expected longitude and latitude"},
		"a listed column is gone": {before: phones, after: six, old: listing("owner_phone"), next: listing("owner_phone"),
			risk: high, want: "6 changed, of 6; changes in owner_phone", reason: "values are lost", warning: "honua layer add --update"},
		"another geometry type": {before: six, after: six, next: model.Layer{GeometryType: "Polygon"}, problem: "expected Polygon"},
		"a wrong filter":        {before: six, after: six, next: model.Layer{Filter: "height > 3"}, problem: "the filter cannot be read"},
	} {
		t.Run(name, func(t *testing.T) {
			files := store{}
			plan, problems := planning.Make(planning.Request{
				Before: planning.Version{Model: files.model(test.old, test.before)}, After: planning.Version{Model: files.model(test.next, test.after)},
				Compare: func(before, after *model.Model) []plans.LayerData {
					return new(Comparer).Models(t.Context(), before, after, files.open)
				},
			})
			if (len(problems) > 0) != (test.problem != "") || !strings.Contains(fmt.Sprint(problems), test.problem) {
				t.Fatalf("the problems are %v", problems)
			}
			if test.problem != "" {
				return
			}
			if line := plan.Modified[0]; line.Summary() != test.want || plan.Risk != test.risk || line.Breaking != test.breaking {
				t.Errorf("%v, breaking %t: %s", plan.Risk, line.Breaking, line.Summary())
			}
			if !strings.Contains(fmt.Sprint(plan.Reasons), test.reason) {
				t.Errorf("the reasons are %v", plan.Reasons)
			}
			if (len(plan.Warnings) > 0) != (test.warning != "") || !strings.Contains(fmt.Sprint(plan.Warnings), test.warning) {
				t.Errorf("the warnings are %q", plan.Warnings)
			}
			var markdown strings.Builder
			if err := plans.WriteMarkdown(&markdown, plan); err != nil || !strings.Contains(markdown.String(), test.want) {
				t.Errorf("%v\n%s", err, &markdown)
			}
			if stored, err := plan.MarshalJSON(); err != nil || regexp.MustCompile(`W\d|555-|0106`).Match(stored) {
				t.Errorf("%v: a value is in %s", err, stored)
			}
		})
	}
}

func TestBrokenExportThatIsTooLargeToCompare(t *testing.T) {
	six := wells(1, 6, 1)
	for after, want := range map[string]model.Risk{
		wells(2, 7, 1): model.RiskLow,
		edit(six, `\{"type":"Point[^}]*\}`, "null"):   model.RiskHigh,
		edit(six, `\[([\d.]+),([\d.]+)\]`, "[$2,$1]"): model.RiskHigh,
	} {
		files := store{}
		plan := plans.Plan{Risk: model.RiskLow}
		layer := expecting(model.Layer{}, "not-compared")
		plan.AddData((&Comparer{MaxFeatures: 5}).Models(t.Context(), files.model(layer, six), files.model(layer, after), files.open))
		if line := plan.Modified[0]; plan.Risk != want || line.Data.Compared {
			t.Errorf("%v, not %v: %s", plan.Risk, want, line.Summary())
		}
	}
}
