package plans

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Each archive holds files before (old/) and after (new/), and the plan between them in all its forms.
var update = flag.Bool("update", false, "write the golden files anew")

func TestPlanGolden(t *testing.T) {
	paths, err := filepath.Glob("testdata/plans/*.txtar")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no golden files: %v", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) { checkPlan(t, path) })
	}
}

func checkPlan(t *testing.T, path string) {
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	sides := map[string][]parser.File{}
	want := map[string]string{}
	var inputs []txtar.File
	for _, file := range archive.Files {
		side, name, _ := strings.Cut(file.Name, "/")
		if side == "plan" {
			want[file.Name] = string(file.Data)
			continue
		}
		inputs = append(inputs, file)
		sides[side] = append(sides[side], parser.File{Path: name, Content: file.Data})
	}
	var old *model.Model
	if len(sides["old"]) > 0 {
		old = mustParse(t, sides["old"])
	}
	got := render(t, old, mustParse(t, sides["new"]))
	if *update {
		archive.Files = append(inputs, got...)
		if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	for _, file := range got {
		if diff := cmp.Diff(want[file.Name], string(file.Data)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", file.Name, diff)
		}
		if bytes.Contains(file.Data, []byte("hunter2")) {
			t.Errorf("%s shows a secret", file.Name)
		}
	}
}

func render(t *testing.T, old, new *model.Model) []txtar.File {
	plan := Diff(old, new)
	plan.ToCommit = "abc789b0123456789012345678901234567890ab"
	if old != nil {
		plan.FromCommit = "def456a0123456789012345678901234567890ab"
		plan.EstimatedDurationSeconds = 2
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
	encoded, err := json.MarshalIndent(plan, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	var again Plan
	if err := json.Unmarshal(encoded, &again); err != nil {
		t.Fatal(err)
	}
	if second, err := json.MarshalIndent(again, "", "  "); err != nil || !bytes.Equal(encoded, second) {
		t.Errorf("the JSON does not come back as it was: %v\n%s", err, second)
	}
	return []txtar.File{
		{Name: "plan/text", Data: text.Bytes()},
		{Name: "plan/wide", Data: wide.Bytes()},
		{Name: "plan/json", Data: append(encoded, '\n')},
		{Name: "plan/markdown", Data: markdown.Bytes()},
	}
}

func TestDiffOfSameIsEmpty(t *testing.T) {
	m := mustParse(t, largeFiles(100))
	if plan := Diff(m, m); !plan.Empty() || plan.Risk != model.RiskLow {
		t.Errorf("%+v", plan)
	}
}

func TestDiffWithoutNew(t *testing.T) {
	plan := Diff(mustParse(t, largeFiles(100)), nil)
	if plan.Risk != model.RiskCritical || plan.Removal.LayerFraction() != 1 || plan.Removal.ServiceFraction() != 1 ||
		plan.Environment != "production" {
		t.Errorf("%+v", plan.Removal)
	}
	if last := plan.RiskReasons[len(plan.RiskReasons)-1]; last != "and 6 more" {
		t.Errorf("reasons %q", plan.RiskReasons)
	}
	if empty := (Removal{}); empty.Mass() || empty.LayerFraction() != 0 {
		t.Error("nothing removed of nothing is no mass deletion")
	}
}

func TestRulesAreConsistent(t *testing.T) {
	seen := map[ruleKey]bool{}
	for _, rule := range Rules() {
		if seen[ruleKey{rule.Kind, rule.Change}] {
			t.Errorf("%s %s has two rules", rule.Kind, rule.Change)
		}
		seen[ruleKey{rule.Kind, rule.Change}] = true
		if rule.Breaking && (rule.Risk < model.RiskHigh || rule.Reason == "") {
			t.Errorf("%s %s is breaking, but %s for %q", rule.Kind, rule.Change, rule.Risk, rule.Reason)
		}
	}
}

func TestPlanWithoutRiskIsNeverEncodedAsLow(t *testing.T) {
	encoded, err := json.Marshal(Plan{})
	if err != nil || !strings.Contains(string(encoded), `"risk":"Unknown"`) {
		t.Errorf("got %s, %v", encoded, err)
	}
}

func TestPlanTextIsSafeForTerminals(t *testing.T) {
	plan := Plan{Risk: model.RiskLow, Added: []Item{{Kind: KindFile, ID: "a\x1b[2J", File: "a\x1b[2J"}}}
	var text, markdown bytes.Buffer
	if err := (TextFormat{}).Write(&text, plan); err != nil {
		t.Fatal(err)
	}
	if err := WriteMarkdown(&markdown, plan); err != nil {
		t.Fatal(err)
	}
	if slices.Contains(append(text.Bytes(), markdown.Bytes()...), 0x1b) {
		t.Errorf("an escape sequence gets through:\n%s", text.String())
	}
}

func TestWriteMarkdownIsBounded(t *testing.T) {
	plan := Diff(nil, mustParse(t, largeFiles(1000)))
	var markdown bytes.Buffer
	if err := WriteMarkdown(&markdown, plan); err != nil || markdown.Len() > 20_000 {
		t.Errorf("%d bytes, %v", markdown.Len(), err)
	}
}

func TestPolicyChangedRaisesTheRisk(t *testing.T) {
	plan := Diff(mustParse(t, largeFiles(10)), mustParse(t, largeFiles(10)))
	plan.AddPolicy("production", ".gitops/deployment-policy.yaml", nil)
	want := []Change{{Kind: KindPolicy, ID: "production", File: ".gitops/deployment-policy.yaml", Fields: []string{"content"}}}
	if diff := cmp.Diff(want, plan.Modified); diff != "" || plan.Risk != model.RiskHigh || len(plan.RiskReasons) != 1 {
		t.Errorf("risk %v because of %q, modified (-want +got):\n%s", plan.Risk, plan.RiskReasons, diff)
	}
}

func BenchmarkDiff10000Layers(b *testing.B) {
	old := mustParse(b, largeFiles(10_000))
	changed := mustParse(b, largeFiles(10_000))
	for i := range 100 {
		changed.Services[i%10].Layers[i].Title = "changed"
	}
	b.ReportAllocs()
	for b.Loop() {
		if plan := Diff(old, changed); len(plan.Modified) != 100 {
			b.Fatal(len(plan.Modified))
		}
	}
}
