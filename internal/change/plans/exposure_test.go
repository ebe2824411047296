package plans

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

const (
	extract = "homes h=1 name where status = 'open'"
	whole   = "all@staff h=1"
	both    = extract + ";" + whole
)

// exposureCodes returns the codes of a plan's reasons that come from the exposure model.
func exposureCodes(plan Plan) string {
	var codes []string
	for _, r := range plan.Reasons {
		code := strings.TrimPrefix(r.Code, "layer-")
		if slices.Contains([]string{"publishes-private-data", "shares-private-data", "shows-withheld-data", "filter-widened", "filter-on-a-hidden-column"}, code) {
			codes = append(codes, fmt.Sprint(r.Subject, " ", code, " ", r.Risk))
		}
	}
	return strings.Join(codes, ", ")
}

// I19: each gain has the risk that its audience and its data call for.
func TestGains(t *testing.T) {
	const (
		critical = "x publishes-private-data Critical"
		shared   = "x shares-private-data High"
		withheld = "x shows-withheld-data High"
	)
	for name, test := range map[string]struct{ before, after, want string }{
		"hidden rows and a column":      {both, both + "; x h=1 name,phone", critical},
		"hidden rows":                   {both, both + "; x h=1 name", critical},
		"a hidden column":               {both, both + "; x h=1 phone where status = 'open'", critical},
		"a hidden column as the id":     {both, both + "; x h=1 name id=phone where status = 'open'", critical},
		"every column":                  {both, both + "; x h=1 where status = 'open'", critical},
		"a copy of the extract":         {both, both + "; x h=1 name where (status='open')", ""},
		"a narrower copy":               {both, both + "; x h=1 name where status = 'open' AND name = 'a'", ""},
		"OR is not narrower":            {both, both + "; x h=1 name where status = 'open' OR name = 'a'", critical + ", x filter-on-a-hidden-column High"},
		"renamed, access forgotten":     {both, extract + "; x h=1", critical},
		"private in the new version":    {"", "x h=1 name; all@staff h=1", critical + ", all shows-withheld-data High"},
		"a column no private layer has": {"x h=1 a; p@staff h=1 a,b", "x h=1 a,c; p@staff h=1 a,b", ""},
		"a column in another case":      {"x db:t a; p@staff db:t a,Phone", "x db:t a,phone; p@staff db:t a,Phone", critical},
		"all columns, one is private":   {"x h=1 a; p@staff h=1 b", "x h=1; p@staff h=1 b", critical},
		"private rows that were public": {"y h=1 a where a = 1; p@staff h=1 a where a = 1", "y h=1 a where a = 1; p@staff h=1 a where a = 1; x h=1 a", withheld},
		"two grants do not add up":      {"y h=1 a; z h=1 b where b = 1; " + whole, "y h=1 a; z h=1 b where b = 1; x h=1 a,b; " + whole, critical},
		"each column has its grant":     {"y h=1 a; z h=1 b; " + whole, "y h=1 a; z h=1 b; x h=1 a,b; " + whole, ""},
		"a private grant covers not":    {whole, whole + "; x h=1", critical},

		"a nightly update":          {both, strings.ReplaceAll(both, "h=1", "h=2"), ""},
		"a renamed file":            {both, strings.ReplaceAll(both, "h=1", "g=1"), ""},
		"renamed and updated":       {"x h=1 a;" + whole, "x g=2 a; all@staff g=2", critical + ", all shows-withheld-data High"},
		"a copy of a private file":  {whole, whole + "; x g=1", critical},
		"copied over a public file": {"x g=2;" + whole, "x g=1;" + whole, critical},
		"two copies, both updated":  {"x g=1 a;" + whole, "x g=2 a; all@staff h=2", ""},
		"a new file of a pattern":   {"x t/*=t/a=1", "x t/*=t/a=1,t/b=2", ""},
		"the same pattern, private": {"x t/*=t/a=1 a; p@staff t/*=t/a=1", "x t/*=t/a=1,t/b=2 a; p@staff t/*=t/a=1,t/b=2", ""},
		"a private file in it":      {"x t/*=t/a=1", "x t/*=t/a=1,t/b=2; p@staff t/b=2", critical},
		"a private pattern in it":   {"x t/*=t/a=1", "x t/*=t/a=1,t/b=2; p@staff t/b*=t/b=2", critical},
		"that file, updated later":  {"x t/*=t/a=1,t/b=2 a; p@staff t/b=2", "x t/*=t/a=1,t/b=3 a; p@staff t/b=3", ""},

		"a schema in front":           {"p@staff other:people", "p@staff other:people; x db:gis.people", critical},
		"quotes and case":             {"p@staff db:people", `p@staff db:people; x db:"gis"."People"`, critical},
		"another table":               {"p@staff db:people", "p@staff db:people; x db:roads", ""},
		"a new password":              {"x db:t a; p@staff db:t", "x db2:t a; p@staff db2:t", ""},
		"another database covers not": {"x db:t a; p@staff db:t", "x other:t a; p@staff other:t", critical + ", p shows-withheld-data High"},
		"a file in other words":       {"p@staff gpkg:wells", "p@staff gpkg:wells; x gpkg2:Wells", critical},
		"and that covers":             {"x gpkg:wells a; p@staff gpkg:wells", "x gpkg2:wells a; p@staff gpkg:wells", ""},
		"an absolute path":            {"p@staff gpkg", "p@staff gpkg; x absolute:wells", critical},
		"another file":                {"p@staff gpkg", "p@staff gpkg; x village:wells", ""},
		"another table of the file":   {"p@staff gpkg:wells", "p@staff gpkg:wells; x gpkg:roads", ""},

		"copied to another service": {whole, whole + "; x@firms h=1", shared},
		"moved to another service":  {"x@staff h=1", "x@firms h=1", shared},
		"copied within its service": {whole, whole + "; x@staff h=1", ""},
		"private, and was public":   {"y h=1;" + whole, "y h=1; x@firms h=1;" + whole, ""},

		"other columns":           {"y h=1 a", "y h=1 a; x h=1 a,b", withheld},
		"other rows":              {"y h=1 where a = 1", "y h=1 where a = 1; x h=1 where a = 2", withheld},
		"an id column":            {"y db:t a", "y db:t a; x db:t a id=owner", withheld},
		"both layers are new":     {"", "y h=1 a; x h=1 a,b", withheld},
		"two new ones excuse not": {"y h=1 a", "y h=1 a; x h=1; z h=1", withheld + ", z shows-withheld-data High"},
		"pointed at that file":    {"y h=1 a; x g=2", "y h=1 a; x h=1", withheld},
		"less than the other":     {"y h=1", "y h=1; x h=1 a where a = 1", ""},
		"a column of its own":     {"y h=1 a; x h=1 a", "y h=1 a; x h=1 a,b", ""},

		"a removed filter":     {"x h=1 where a = 1", "x h=1", "x filter-widened High"},
		"another value":        {"x h=1 where a = 'b'", "x h=1 where a = 'B'", "x filter-widened High"},
		"a hidden test":        {"x h=1 a", "x h=1 a where income > 9", "x filter-on-a-hidden-column High"},
		"an old hidden test":   {"x h=1 a where income > 9", "x h=1 a where income>9 AND a = 1", ""},
		"readable in another":  {"x h=1 a; y h=1 income", "x h=1 a where income > 9; y h=1 income", ""},
		"a test of a geometry": {"x h=1 a", "x h=1 a where S_INTERSECTS(geom, BBOX(1,2,3,4))", ""},
	} {
		if got := exposureCodes(Diff(modeltest.FromText(test.before), modeltest.FromText(test.after))); got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func TestGainsOfAFirstDeployment(t *testing.T) {
	plan := Diff(nil, modeltest.FromText("x h=1 name; y g=2 a; z g=2;"+whole))
	if got := exposureCodes(plan); got != "x publishes-private-data High" || plan.Risk != model.RiskHigh {
		t.Errorf("%s: %s", plan.Risk, got)
	}
}

func TestEmptyFilesAreNotTheSameData(t *testing.T) {
	before := modeltest.FromText("x g=2; p@staff h=empty")
	after := modeltest.FromText("x g=empty; p@staff h=empty")
	for _, stored := range [][]string{nil, before.Restrictions(), before.RestrictionsIn(model.Dialect(5))} {
		for count, want := range map[int]model.Risk{0: model.RiskLow, 1: model.RiskCritical} {
			data := []LayerData{{Layer: &after.Services[0].Layers[0], Change: datachange.Summary{After: &count}}}
			if plan := DiffWithData(before.Restricted(stored), after, data); plan.Risk != want {
				t.Errorf("%d features with %q: %s %q", count, stored, plan.Risk, plan.RiskReasons)
			}
		}
	}
}

func TestKnownColumnsOfANewLayer(t *testing.T) {
	before := modeltest.FromText("y h=1 a,b")
	after := modeltest.FromText("y h=1 a,b; x h=1")
	for columns, want := range map[string]string{
		"a b":       "x: a new layer is public",
		"a b phone": "x: shows the column phone, which layer y of the same data withholds x: a new layer is public",
	} {
		plan := DiffWithData(before, after, []LayerData{{Layer: &after.Services[0].Layers[1], Columns: strings.Fields(columns)}})
		if got := strings.Trim(fmt.Sprint(plan.Reasons), "[]"); got != want || !strings.HasSuffix(plan.Added[0].Detail, strings.ReplaceAll(columns, " ", ", ")) {
			t.Errorf("%s: %q, %q", columns, got, plan.Added[0].Detail)
		}
	}
}

// I19: the plan has both values, and says what they mean. What notifications quote has no text of a filter.
func TestPlansNameGainsAndLosses(t *testing.T) {
	for _, test := range []struct{ before, after, line, reason string }{
		{"x db:t where a = 'secret'", "x db:t", "filter: a = 'secret' -> none): the filter is removed, so all rows become public", "the filter a = 'secret' is removed"},
		{"x db:t", "x db:t where a = 'secret'", "filter: none -> a = 'secret'): a filter is added, so fewer rows are public", "the filter a = 'secret' is added"},
		{"x db:t", "x db:u", "table: t -> u", "the table changes"},
		{"x@police db:t; y@firms db:u; z@police db:v", "x@firms db:t; y@firms db:u; z@police db:v", "service: police -> firms",
			"the readers of service firms gain features with every column, which only the readers of service police could read"},
		{"y db:u", "y db:u; x db:t a,b id=c where a = 'secret'", "publishes the columns a, b; ids from c; only rows where a = 'secret'", ""},
		{"y db:u", "y db:u; x db:t", "publishes every column of the table", ""},
		{"x h=1 a;" + whole, "x h=1 a,phone;" + whole, "the public gains the column phone, which the private layer all shows", "the public gains the column phone"},
	} {
		plan := Diff(modeltest.FromText(test.before), modeltest.FromText(test.after))
		var text strings.Builder
		if err := (TextFormat{}).Write(&text, plan); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(text.String(), test.line) || !strings.Contains(fmt.Sprint(plan.Reasons), test.reason) {
			t.Errorf("%s to %s:\n%s", test.before, test.after, &text)
		}
		if quoted := fmt.Sprint(plan.Risks, plan.RiskReasons, plan.Breaking); strings.Contains(quoted, "secret") {
			t.Errorf("the filter is in %s", quoted)
		}
	}
}

// restrictedEnvironment keeps restrictions as the state machine does.
type restrictedEnvironment struct {
	active *model.Model
	stored []string
}

func (e *restrictedEnvironment) activate(m *model.Model, dialect model.Dialect, added []string) {
	e.active = m
	e.stored = slices.Compact(slices.Sorted(slices.Values(slices.Concat(e.stored, added, m.RestrictionsIn(dialect)))))
}

func (e *restrictedEnvironment) deploy(m *model.Model, dialect model.Dialect) {
	lifts, added := DeploymentRestrictions(e.stored, e.active, m)
	if dialect < model.Dialect(5) {
		lifts = m.Lifts()
		added = nil
	}
	e.stored = slices.DeleteFunc(e.stored, lifts)
	e.activate(m, dialect, added)
}

func (e *restrictedEnvironment) kept() string {
	return strings.Join(slices.Sorted(maps.Keys(e.active.KeptPrivate(e.stored))), " ")
}

// A rollback keeps private what a deployment would call Critical, whichever dialect stored the restrictions. A deployment
// never keeps anything private.
func TestRollbacksKeepGainsPrivate(t *testing.T) {
	nightly := strings.ReplaceAll(both, "h=1", "h=2")
	for name, test := range map[string]struct {
		deployed []string // the rollback goes to the first
		kept     string
	}{
		"to before the split":           {[]string{"homes h=1", both}, "homes"},
		"and an update":                 {[]string{"homes h=1", both, nightly}, "homes"},
		"a nightly update":              {[]string{both, nightly}, ""},
		"a rotating pattern":            {[]string{"x t/*=t/a=1 a; p@staff t/*=t/a=1", "x t/*=t/b=2 a; p@staff t/*=t/b=2"}, ""},
		"a wider extract":               {[]string{both, "homes h=1 name,phone;" + whole}, ""},
		"a narrower extract":            {[]string{"homes h=1 name,phone;" + whole, both}, "homes"},
		"the extract was removed":       {[]string{both, whole}, "homes"},
		"both were removed":             {[]string{both, "y g=5"}, "homes"},
		"the whole was removed":         {[]string{both, extract}, ""},
		"the whole was removed later":   {[]string{"homes h=1", both, extract}, "homes"},
		"and the extract widened":       {[]string{"homes h=1", both, extract, "homes h=1 name,status"}, "homes"},
		"all was published":             {[]string{"homes h=1", both, "homes h=1", "homes h=1 name"}, ""},
		"another spelling":              {[]string{"x gpkg2:wells", "p@staff gpkg:wells"}, "x"},
		"a file that the pattern read":  {[]string{"x t/*=t/a=1,t/b=2", "x t/*=t/a=1; p@staff u=2"}, "x"},
		"nothing private":               {[]string{"homes h=1", extract}, ""},
		"a layer of other data is free": {[]string{"homes h=1; y g=5", both}, "homes"},
	} {
		// The first versions are those of a cluster that is upgraded afterwards. That cluster stored nothing of a whole that it removed.
		for upgraded := range min(len(test.deployed), 2) + 1 {
			var e restrictedEnvironment
			for i, text := range test.deployed {
				dialect := model.Dialect(5)
				if i < upgraded {
					dialect = model.Dialect(4)
				}
				e.deploy(modeltest.FromText(text), dialect)
				if e.kept() != "" {
					t.Errorf("%s: deploying %s keeps %s private", name, text, e.kept())
				}
			}
			target := modeltest.FromText(test.deployed[0])
			if upgraded == 0 && name != "nothing private" { // the stored restrictions suffice for a node that lags
				if kept := strings.Join(slices.Sorted(maps.Keys(target.KeptPrivate(e.stored))), " "); kept != test.kept {
					t.Errorf("%s: the stored restrictions keep %q private", name, kept)
				}
			}
			e.activate(target, model.Dialect(4), RollbackRestrictions(e.stored, e.active, target))
			if e.kept() != test.kept {
				t.Errorf("%s, %d before the upgrade: %q is kept private, want %q", name, upgraded, e.kept(), test.kept)
			}
			if plan := Diff(target.Restricted(e.stored), target); (plan.Risk == model.RiskCritical) != (test.kept != "") {
				t.Errorf("%s: deploying the same again is %s", name, plan.Risk)
			}
			e.deploy(target, model.Dialect(5))
			if e.kept() != "" {
				t.Errorf("%s: the next deployment keeps %s private", name, e.kept())
			}
		}
	}
}

func TestRestrictionsOutliveThePrivateLayer(t *testing.T) {
	var e restrictedEnvironment
	e.deploy(modeltest.FromText(both), model.Dialect(5))
	size := len(e.stored)
	for i := range 5 {
		e.deploy(modeltest.FromText(strings.ReplaceAll(both, "h=1", fmt.Sprint("h=", i+2))), model.Dialect(5))
	}
	if len(e.stored) != size {
		t.Errorf("data updates leave %q", e.stored)
	}
	e.deploy(modeltest.FromText("homes h=7 name where status = 'open'"), model.Dialect(5))
	if got := exposureCodes(Diff(e.active.Restricted(e.stored), modeltest.FromText("homes h=7 name,phone where status = 'open'"))); got != "homes publishes-private-data Critical" {
		t.Errorf("%q with %q", got, e.stored)
	}
}

func TestRestrictionsFailClosed(t *testing.T) {
	m := modeltest.FromText("x h=1")
	damaged := model.KeyGrant + "{ staff"
	if m.KeptPrivate([]string{damaged})["x"] == "" || !m.Lifts()(damaged) {
		t.Error("a restriction that cannot be read must keep everything private until the next deployment")
	}
	var public, private []string
	for i := range 1500 {
		public = append(public, fmt.Sprintf("%0100d f%[1]d=%[1]d", i))
		private = append(private, fmt.Sprintf("p%d@staff f%[1]d=%[1]d", i))
	}
	target := modeltest.FromText(strings.Join(public, ";"))
	added := RollbackRestrictions(nil, modeltest.FromText(strings.Join(private, ";")), target)
	if kept := target.KeptPrivate(added); len(kept) != len(public) || len(strings.Join(added, "")) > maxAddedRestrictions {
		t.Errorf("%d restrictions keep %d layers private", len(added), len(kept))
	}
}

func TestNarrowing(t *testing.T) {
	for _, test := range []struct {
		before, after  string
		only, narrowed bool
	}{
		{"x h=1", "x@staff h=1", true, true},
		{"x h=1", "x h=1 where a = 1", true, true},
		{"x h=1 a,b where a = 1", "x h=1 a where a = 1 AND b = 2", true, true},
		{"x h=1; y g=2", "y g=2", true, true},
		{"x h=1", "x@staff h=2", true, false},
		{"x h=1", "x@staff h=1; y g=2", false, true},
		{"x h=1 a", "x@staff h=1 a,b", false, false},
		{"x h=1 where a = 1", "x h=1 where a = 2", false, false},
		{"x h=1 id=a", "x@staff h=1 id=b", true, false},
		{"x@staff h=1", "x@firms h=1", false, false},
		{"x h=1", "x h=2", false, false},
	} {
		before := modeltest.FromText(test.before)
		after := modeltest.FromText(test.after)
		only := OnlyNarrows(before, after)
		narrowed := Narrowed(before, after)["Layer x"]
		if only != test.only || narrowed != test.narrowed {
			t.Errorf("%+v: %t, %t", test, only, narrowed)
		}
	}
}

// I21: a waiting version is corrected if the newest one withholds something that it would newly give.
func TestWithdrawnGains(t *testing.T) {
	for _, test := range []struct{ active, waiting, newest, want string }{
		{"", "x h=1", "x@staff h=1", "x (features with every column, for the public)"},
		{"", "x h=1", "", "x (features with every column, for the public)"},
		{"x h=1 a", "x h=1 a,b", "x h=2 a", "x (the column b, for the public)"},
		{"", "x h=1 a", "x h=1 a where a = 1", "x (features with the column a, for the public)"},
		{"", "x@firms h=1 a", "x@staff h=1 a", "x (features with the column a, for the readers of service firms)"},
		{"", "x h=1", "x h=2", ""},
		{"", "x@staff h=1", "y h=1", ""},
		{"x h=1", "x h=2", "x@staff h=2", ""},
		{"x t/*=t/a=1", "x t/*=t/a=1,t/b=2", "x t/*=t/c=3", ""},
		{"x t/*=t/a=1", "x t/*=t/a=1,t/b=2; p@staff t/b=2", "x t/*=t/a=1; p@staff u=2", "x (features with every column, for the public)"},
	} {
		if got := strings.Join(WithdrawnGains(modeltest.FromText(test.active), modeltest.FromText(test.waiting), modeltest.FromText(test.newest)), "; "); got != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

// The number of steps must not depend on the square of the number of layers or files. Allocations stand in for them.
func TestExposureGrowsLinearly(t *testing.T) {
	for name, build := range map[string]func(n int) (before, after string){
		"filters of one table": func(n int) (before, after string) {
			for i := range n {
				before += fmt.Sprintf("x%d db:t where kind = 1 AND a = %[1]d;", i)
			}
			return before + "p@staff db:t", before + strings.NewReplacer("x", "y", "a =", "b =").Replace(before) + "p@staff db:t"
		},
		"files of one pattern": func(n int) (before, after string) {
			files := make([]string, n)
			for i := range files {
				files[i] = fmt.Sprintf("t/%d=%[1]d", i)
			}
			before = fmt.Sprintf("x t/*=%s a; p@staff t/*=%[1]s", strings.Join(files, ","))
			return before, strings.Replace(before, " a;", " a,b;", 1)
		},
	} {
		cost := func(n int) float64 {
			was, is := build(n)
			before := modeltest.FromText(was)
			after := modeltest.FromText(is)
			return testing.AllocsPerRun(1, func() {
				stored := before.RestrictionsIn(model.Dialect(5))
				Diff(before.Restricted(stored), after)
				DeploymentRestrictions(stored, before, after)
				after.Exposures()
			})
		}
		small := cost(100)
		large := cost(800)
		if large > 12*small {
			t.Errorf("%s: %.0f allocations, and %.0f for eight times as many", name, small, large)
		}
	}
}

// Plans are stored with the filter inside Item.Detail. If its introduction were reworded, WithoutFilters would reveal the
// filters in the plans that 0.5.0 has stored.
func TestFilterOfAStoredPlanIsRedacted(t *testing.T) {
	const stored = "publishes the column name; only rows where status = 'open'"
	isLayer := func(item Item) bool { return item.Kind == KindLayer }
	added := Diff(nil, modeltest.FromText(extract)).Added
	if got := added[slices.IndexFunc(added, isLayer)].Detail; got != stored {
		t.Errorf("a new plan has %q, which nodes of 0.5.0 cannot redact; want %q", got, stored)
	}
	redacted := Plan{Added: []Item{{Kind: KindLayer, Detail: stored}}}.WithoutFilters()
	want := "publishes the column name; only rows that a filter selects"
	if got := redacted.Added[0].Detail; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
