package compare

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
)

// row is a point with properties, as members of a JSON object.
type row struct {
	x, y       float64
	properties string
}

// homes returns a file of count homes, 75 m apart on a line. change may alter each one, counted from 0.
func homes(count int, change func(n int, r *row)) string {
	var features []string
	for n := range count {
		r := row{7 + 0.001*float64(n), 47, fmt.Sprintf(`"name":"home %d"`, n)}
		if change != nil {
			change(n, &r)
		}
		features = append(features, fmt.Sprintf(`{"type":"Feature","geometry":{"type":"Point","coordinates":[%.7f,%.7f]},"properties":{%s}}`, r.x, r.y, r.properties))
	}
	return collection(features...)
}

func first(count int, change func(r *row)) func(int, *row) {
	return func(n int, r *row) {
		if n < count {
			change(r)
		}
	}
}

func named(name string) func(int, *row) {
	return first(1, func(r *row) { r.properties = fmt.Sprintf(`"name":%q`, name) })
}

func north(metres float64) func(*row) { return func(r *row) { r.y += metres / 111_320 } }

func toOrigin(r *row) {
	r.x = 0
	r.y = 0
}

// repeating makes the homes from the one with the number original on copies of the first ones.
func repeating(original int, properties string) func(int, *row) {
	return func(n int, r *row) {
		r.x = 7 + 0.001*float64(n%original)
		r.properties = fmt.Sprintf(properties, n%original, n)
	}
}

// Each sign begins at its threshold, and not before.
func TestThresholdsOfSigns(t *testing.T) {
	const (
		name     = `"name":"home %[1]d"`
		numbered = `"name":"home %d","row":%d`
	)
	twenty := homes(20, nil)
	world := func(n int, r *row) {
		r.x = float64(17*n - 170)
		r.y = float64(5*n - 42)
	}
	column := func(format string, value func(n int) int) func(int, *row) {
		return func(n int, r *row) { r.properties += fmt.Sprintf(format, value(n)) }
	}
	same := func(n int) int { return n }
	reversed := func(n int) int { return 19 - n }
	backwards := func(n int, r *row) {
		r.x = 7 + 0.001*float64(19-n)
		r.properties = fmt.Sprintf(`"name":"home %d","fid":"homes.%d"`, 19-n, n)
	}
	for title, test := range map[string]struct{ before, after, want string }{
		"one at 0,0":               {twenty, homes(20, first(1, toOrigin)), "outliers: 1 of 20 features is at 0,0, 5,300 km outside the layer"},
		"0,0 in a worldwide layer": {homes(20, world), edit(homes(20, world), `-170\.0+,-42\.0+`, "0,0"), "outliers: 1 of 20 features is at 0,0"},
		"at 0,0 as before":         {homes(20, first(1, toOrigin)), homes(21, first(1, toOrigin)), ""},
		"more at 0,0":              {homes(20, first(1, toOrigin)), homes(20, first(3, toOrigin)), "outliers: 2 of 20 features are at 0,0, 5,300 km outside the layer"},
		"less than a degree away":  {twenty, homes(20, first(1, north(105_000))), ""},
		"more than a degree away":  {twenty, homes(20, first(1, north(120_000))), "outliers: 1 of 20 features is far outside the layer, up to 120 km"},
		"within two diagonals": {
			edit(twenty, `7\.0190000`, "9"), edit(homes(20, first(1, north(280_000))), `7\.0190000`, "9"), "",
		},
		"across the antimeridian": {edit(twenty, `\[7\.`, "[179."), edit(twenty, `\[7\.0000000`, "[-179.99", `\[7\.`, "[179."), ""},

		"a fifth less":        {homes(25, nil), twenty, "count-dropped: the layer shrinks by 20%, from 25 features to 20"},
		"less than a fifth":   {homes(26, nil), homes(21, nil), ""},
		"fewer than five":     {homes(10, nil), homes(6, nil), ""},
		"five copies":         {homes(50, nil), homes(55, repeating(50, name)), "duplicates: 5 of 55 features are exact copies of others"},
		"four copies":         {twenty, homes(24, repeating(20, name)), ""},
		"less than a tenth":   {homes(51, nil), homes(56, repeating(51, name)), ""},
		"copies as ever":      {homes(40, repeating(20, name)), homes(60, repeating(30, name)), ""},
		"renumbered copies":   {homes(20, repeating(20, numbered)), homes(40, repeating(20, numbered)), "duplicates: 20 of 40 features are exact copies of others"},
		"others at one place": {twenty, homes(40, repeating(20, `"name":"home %[2]d"`)), ""},

		"eleven metres":     {twenty, homes(20, first(11, north(11))), "most-moved: 11 of 20 features move, by a median of 11 m"},
		"nine metres":       {twenty, homes(20, first(20, north(9))), ""},
		"only half move":    {twenty, homes(20, first(10, north(50))), ""},
		"nine features":     {homes(9, nil), homes(9, first(9, north(20))), ""},
		"a shuffled key":    {twenty, homes(20, func(n int, r *row) { r.properties = fmt.Sprintf(`"name":"home %d"`, 19-n) }), "most-moved: values seem shuffled against geometries: matched by name, the 20 features move by a median of 680 m"},
		"new ranks":         {homes(20, column(`,"rank":%d`, same)), homes(20, column(`,"rank":%d`, reversed)), ""},
		"rows in new order": {homes(20, column(`,"fid":"homes.%d"`, same)), homes(20, backwards), ""},

		"encoded twice":        {homes(20, named("Müller")), homes(20, named("MÃ¼ller")), "garbled-text: 1 value is garbled by a wrong encoding, in name"},
		"another code page":    {homes(20, named("Müller")), homes(20, named("M√ºller")), "garbled-text: 1 value is garbled by a wrong encoding, in name"},
		"a replaced letter":    {homes(20, named("Müller")), homes(20, named("M\ufffdller")), "garbled-text: 1 value is garbled by a wrong encoding, in name"},
		"a garbled new row":    {twenty, edit(homes(21, nil), "home 20", "CafÃ©"), "garbled-text: 1 value is garbled by a wrong encoding, in name"},
		"garbled before":       {homes(20, named("MÃ¼ller")), homes(20, named("MÃ¼ller 2")), ""},
		"repaired":             {homes(20, named("MÃ¼ller")), homes(20, named("Müller")), ""},
		"a question":           {homes(20, named("Müller")), homes(20, named("Müller?")), ""},
		"accents and quotes":   {twenty, homes(20, named("JOSÉ’S")), ""},
		"a word twice as long": {homes(20, named("да")), homes(20, named("нету")), ""},

		"a tenth of the values": {homes(20, column(`,"v":%d`, same)), homes(20, column(`,"v":%d`, func(n int) int { return n % 2 })), "column-uniform: the column v goes from 20 distinct values to 2"},
		"more than a tenth":     {homes(20, column(`,"v":%d`, same)), homes(20, column(`,"v":%d`, func(n int) int { return n % 3 })), ""},
		"categories merge":      {homes(20, column(`,"v":%d`, func(n int) int { return n % 10 })), homes(20, column(`,"v":%d`, func(int) int { return 1 })), ""},
	} {
		files := store{}
		plan, problems := planOf(t, new(Comparer), files, between(files.model(model.Layer{}, test.before), files.model(model.Layer{}, test.after)))
		if got := describeReasons(plan); got != test.want || len(problems) > 0 {
			t.Errorf("%s: got %q, want %q; %v", title, got, test.want, problems)
		}
	}
}

func describeReasons(plan plans.Plan) string {
	var texts []string
	for _, reason := range plan.Reasons {
		texts = append(texts, reason.Code+": "+reason.Message)
	}
	return strings.Join(texts, " | ")
}

// Damage in hidden rows and columns reaches no reader, and the plan must not describe it.
func TestSignsIgnoreWhatIsHidden(t *testing.T) {
	layer := listing("name")
	layer.Filter = "shown = TRUE"
	write := func(note string, damage func(*row)) string {
		return homes(40, func(n int, r *row) {
			r.properties += fmt.Sprintf(`,"note":%q,"shown":%t`, note, n%2 == 0)
			if n%2 == 1 {
				damage(r)
			}
		})
	}
	files := store{}
	plan, _ := planOf(t, new(Comparer), files, between(files.model(layer, write("é", north(0))), files.model(layer, write("Ã©", toOrigin))))
	if plan.Risk != model.RiskLow {
		t.Error(plan.Reasons)
	}
}

// I19: the plan counts the hidden rows that become visible, and raises a sign if the filter seems to have stopped matching.
func TestHiddenRowsAppear(t *testing.T) {
	// statuses gives the first homes the value hidden, and the others the value shown.
	statuses := func(total, count int, hidden, shown string) string {
		return homes(total, func(n int, r *row) {
			value := shown
			if n < count {
				value = hidden
			}
			r.properties += `,"status":` + value
		})
	}
	const (
		secret    = `"secret"`
		open      = `"open"`
		notSecret = "status <> 'secret'"
		isOpen    = "status = 'open'"
	)
	const (
		all    = "the filter hid 5 rows, and now hides none of them"
		unseen = "a new value in status, which the filter does not exclude"
	)
	five := statuses(20, 5, secret, open)
	newRow := edit(statuses(21, 5, secret, open), `(home 20","status":)"open"`, `$1"Secret"`)
	for name, test := range map[string]struct {
		filter, before, after string
		revealed              int
		want                  string
	}{
		"another spelling":       {notSecret, five, statuses(20, 5, `"Secret"`, open), 5, all + "; 5 visible rows have " + unseen},
		"an emptied flag":        {"status IS NULL", statuses(20, 5, secret, "null"), statuses(20, 0, "", "null"), 5, all},
		"all of five":            {isOpen, five, statuses(20, 0, "", open), 5, all},
		"all of four":            {isOpen, statuses(20, 4, secret, open), statuses(20, 0, "", open), 4, ""},
		"all but one":            {notSecret, statuses(20, 6, secret, open), statuses(20, 1, secret, open), 5, "5 of 6 hidden rows become visible"},
		"only half":              {notSecret, statuses(20, 10, secret, open), five, 5, ""},
		"four of five":           {notSecret, five, statuses(20, 1, secret, open), 4, ""},
		"in any case":            {"CASEI(status) <> CASEI('secret')", five, edit(newRow, "Secret", "secrets"), 0, "1 visible row has " + unseen},
		"deleted, not shown":     {isOpen, five, edit(statuses(25, 5, secret, open), `\{"type":"Feature","geometry[^}]*\},"properties":\{[^}]*secret"\}\},`, ""), 0, ""},
		"a neighbour is added":   {isOpen, five, edit(statuses(21, 5, secret, open), `7\.0200000`, "7.0000000"), 0, ""},
		"a new row":              {notSecret, five, newRow, 0, "1 visible row has " + unseen},
		"not in":                 {"name IS NOT NULL AND status NOT IN ('secret', 'closed')", five, newRow, 0, "1 visible row has " + unseen},
		"not like":               {"NOT (status LIKE 'sec%')", five, newRow, 0, "1 visible row has " + unseen},
		"a list of shown values": {"status IN ('open', 'Secret')", five, newRow, 0, ""},
		"a number":               {"status <> 1", statuses(20, 5, "1", "2"), statuses(20, 5, "1", "3"), 0, ""},
	} {
		layer := listing("name")
		files := store{}
		layer.Filter = test.filter
		plan, problems := planOf(t, new(Comparer), files, between(files.model(layer, test.before), files.model(layer, test.after)))
		got := strings.TrimPrefix(describeReasons(plan), "hidden-rows-appear: ")
		if len(problems) > 0 || got != test.want || plan.Modified[0].Data.Revealed != test.revealed {
			t.Errorf("%s: got %q, want %q; %v; %v", name, got, test.want, problems, plan.Modified)
		}
		if stored, err := json.Marshal(plan); err != nil || regexp.MustCompile(`Secret|home \d`).Match(stored) {
			t.Errorf("%s: %v: a value is in %s", name, err, stored)
		}
	}
}

func expecting(layer model.Layer, codes string) model.Layer {
	if codes != "" {
		layer.Extra = map[string]json.RawMessage{"expectedChanges": json.RawMessage(`["` + codes + `"]`)}
	}
	return layer
}

// policyFile parses the entries of a policy file, and returns it with production's normalised policy.
func policyFile(t *testing.T, entries string) (*policy.Document, []byte) {
	t.Helper()
	document, problems := policy.Parse(policy.File, []byte("environments: {"+entries+"}"))
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	resolved, err := policy.Resolve("production", document.For("production"), nil)
	if err != nil {
		t.Fatal(err)
	}
	normalised, err := resolved.Normalise()
	if err != nil {
		t.Fatal(err)
	}
	return document, planning.WithStatedLossRule(normalised, document.For("production"))
}

func TestWhichSignsCount(t *testing.T) {
	before := homes(40, nil)
	shifted := homes(40, first(40, north(50)))
	swapped := edit(before, `\[([\d.]+),([\d.]+)\]`, "[$2,$1]")
	cut := homes(24, nil)
	gutted := homes(10, nil)
	const (
		ownGate  = "production: {after: {environment: staging, feeds: [Trees]}}"
		nextGate = "live: {after: {environment: production, feeds: [trees]}}"
	)
	feed := planning.SignRules{Feeds: []string{"trees"}}
	for name, test := range map[string]struct {
		after, old, next, policy string
		rules                    planning.SignRules
		reasons                  string
	}{
		"expected":                     {after: shifted, old: "most-moved", next: "most-moved"},
		"another one is expected":      {after: shifted, old: "duplicates", next: "duplicates", reasons: "most-moved"},
		"a commit excuses itself":      {after: shifted, next: "most-moved", reasons: "layer-expected-change-added most-moved"},
		"no longer expected":           {after: shifted, old: "most-moved", reasons: "most-moved"},
		"outliers among vehicles":      {after: swapped, old: "most-moved", next: "most-moved", reasons: "outliers"},
		"a feed moves":                 {after: shifted, rules: feed},
		"a feed of the own gate":       {after: cut, policy: ownGate},
		"a feed of the next gate":      {after: cut, policy: nextGate},
		"a feed of other environments": {after: cut, policy: "live: {after: {environment: staging, feeds: [trees]}}", reasons: "count-dropped"},
		"a feed loses most features":   {after: gutted, rules: feed, reasons: "features-removed"},
		"an own share":                 {after: cut, policy: "production: {removedFeaturesRisk: {share: 0.6, risk: High}}"},
		"the default share, stated":    {after: cut, policy: "production: {removedFeaturesRisk: {share: 0.5, risk: High}}"},
		"a feed with swapped axes":     {after: swapped, rules: feed, reasons: "outliers"},
	} {
		files := store{}
		request := between(files.model(expecting(model.Layer{}, test.old), before), files.model(expecting(model.Layer{}, test.next), test.after))
		request.Signs = test.rules
		request.Before.PolicyFile, request.Before.Policy = policyFile(t, test.policy)
		request.After.PolicyFile = request.Before.PolicyFile
		request.After.Policy = request.Before.Policy
		plan, _ := planOf(t, new(Comparer), files, request)
		if got := strings.Join(codesOf(plan), " "); got != test.reasons || (plan.Risk == model.RiskLow) != (got == "") {
			t.Errorf("%s: the risk is %v because of %q, want %q", name, plan.Risk, got, test.reasons)
		}
		if len(plan.Warnings) > 0 {
			t.Errorf("%s: the warnings are %q", name, plan.Warnings)
		}
	}
}

// dyingWorker returns a program that is killed at its first starts, and then works. It logs each start in the returned file.
func dyingWorker(t *testing.T, deaths int) (program, log string) {
	t.Helper()
	dir := t.TempDir()
	program = filepath.Join(dir, "worker")
	log = filepath.Join(dir, "starts")
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	script := fmt.Sprintf("#!/bin/sh\nn=0\n[ -f '%[1]s' ] && read n <'%[1]s'\necho $((n+1)) >'%[1]s'\n[ $n -lt %d ] && kill -KILL $$\nexec '%s' \"$@\"\n", log, deaths, self)
	if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return program, log
}

// A comparison that dies or times out is retried, and then High, whatever the layer and the policy say.
func TestUnfinishedComparison(t *testing.T) {
	files := store{}
	indexes := onDisk(t)
	layer := expecting(model.Layer{}, strings.Join(model.SignCodes(), `","`))
	request := between(files.model(layer, collection(tree(1, 7, ballast()))), files.model(layer, collection(tree(1, 7, ballast()), tree(2, 7, ""))))
	_, request.Fallback = policyFile(t, "production: {removedFeaturesRisk: {share: 1, risk: Low}}")
	for deaths, want := range map[int]string{2: "", 3: "comparison-failed"} {
		program, log := dyingWorker(t, deaths)
		plan, _ := planOf(t, &Comparer{Executable: program, Indexes: indexes}, files, request)
		starts, err := os.ReadFile(log)
		if got := strings.Join(codesOf(plan), " "); got != want || string(starts) != "3\n" {
			t.Errorf("%d deaths: %q after %s starts, %v", deaths, describeReasons(plan), starts, err)
		}
	}
	var logged strings.Builder
	plan, _ := planOf(t, &Comparer{Indexes: indexes, MaxTime: time.Nanosecond, Logger: slog.New(slog.NewTextHandler(&logged, nil))}, files, request)
	if plan.Risk != model.RiskHigh || strings.Count(logged.String(), "took longer") != 2 {
		t.Errorf("a timeout: %v, and the log has\n%s", plan.Reasons, &logged)
	}
	delete(files, request.Before.Model.DataSources[0].Data.SHA256)
	if plan, _ := planOf(t, new(Comparer), files, request); !slices.Contains(codesOf(plan), "comparison-failed") {
		t.Errorf("a lost file: %v", plan.Reasons)
	}
}

func TestLayerThatIsTooLargeToCompare(t *testing.T) {
	filtered := model.Layer{Filter: "name <> 'home 0'"}
	for name, test := range map[string]struct {
		layer       model.Layer
		after, want string
	}{
		"an edit":        {model.Layer{}, homes(21, nil), "not-compared"},
		"expected":       {expecting(model.Layer{}, "not-compared"), homes(21, nil), ""},
		"cut off":        {expecting(model.Layer{}, "not-compared"), homes(12, nil), "count-dropped"},
		"its filter too": {expecting(filtered, "not-compared"), homes(20, named("Home 0")), "hidden-rows-appear"},
	} {
		files := store{}
		plan, _ := planOf(t, &Comparer{MaxFeatures: 5}, files, between(files.model(test.layer, homes(20, nil)), files.model(test.layer, test.after)))
		if got := strings.Join(codesOf(plan), " "); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// A new filter on the same file is no broken export, and the plan still counts what it reveals.
func TestChangedFilterRaisesNoSign(t *testing.T) {
	files := store{}
	all := homes(40, nil)
	narrow := files.model(model.Layer{Filter: "name LIKE 'home 1%'"}, all)
	wide := files.model(model.Layer{Filter: "name <> 'x'"}, all)
	for revealed, models := range map[int][2]*model.Model{29: {narrow, wide}, 0: {wide, narrow}} {
		if change := new(Comparer).Models(t.Context(), models[0], models[1], files.open)[0].Change; len(change.Signs) > 0 || change.Revealed != revealed {
			t.Errorf("%d revealed, want %d; %v", change.Revealed, revealed, change.Signs)
		}
	}
}

func TestNewLayerGetsTheSignsThatNeedNoEarlierVersion(t *testing.T) {
	for title, test := range map[string]struct{ file, want string }{
		"sound":           {homes(40, nil), ""},
		"at 0,0":          {homes(40, first(1, toOrigin)), "outliers: 1 of 40 features is at 0,0, 5,300 km outside the layer"},
		"900 km away":     {homes(40, first(1, north(900_000))), ""},
		"2,000 km away":   {homes(40, first(1, north(2_000_000))), "outliers: 1 of 40 features is far outside the layer, up to 2,000 km"},
		"a second region": {homes(40, first(5, north(2_000_000))), ""},
		"too few to tell": {homes(19, first(1, north(2_000_000))), ""},
		"encoded twice":   {homes(40, named("MÃ¼ller")), "garbled-text: 1 value is garbled by a wrong encoding, in name"},
	} {
		files := store{}
		var got []string
		for _, sign := range new(Comparer).Models(t.Context(), nil, files.model(model.Layer{}, test.file), files.open)[0].Change.Signs {
			got = append(got, sign.Code+": "+sign.Message)
		}
		if strings.Join(got, "; ") != test.want {
			t.Errorf("%s: got %q, want %q", title, got, test.want)
		}
	}
}

func TestFeaturesThatGetAGeometryHaveNotMoved(t *testing.T) {
	before := edit(homes(3, nil), `\{"type":"Point","coordinates":\[7\.00[12][^}]*\}`, "null")
	files := store{}
	changes := new(Comparer).Models(t.Context(), files.model(model.Layer{}, before), files.model(model.Layer{}, homes(3, first(1, north(50)))), files.open)
	want := "2 get a geometry, 1 moved (50 m)"
	if got := changes[0].Change.String(); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
