package plans

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

func planOf(layers int, salt string) Plan {
	plan := Plan{Environment: "production", Risk: model.RiskHigh}
	for i := range layers {
		plan.Added = append(plan.Added, Item{
			Kind: KindLayer, ID: fmt.Sprintf("layer-%d-%s", i, strings.Repeat(fmt.Sprint(i*7919%104729), len(salt))), Service: "gis",
			File: "environments/production/metadata.json", Line: 5 + 17*i, Column: 9,
		})
	}
	return plan
}

// A plan of ten thousand layers fits into the command that carries it.
func TestPlanSurvives(t *testing.T) {
	for _, layers := range []int{0, 1, 40, 10_000} {
		want := planOf(layers, "")
		stored, err := Encode(want)
		if err != nil || len(stored) > maxPlan {
			t.Fatalf("%d layers: %d bytes, %v", layers, len(stored), err)
		}
		got, err := Decode(stored)
		if err != nil {
			t.Fatal(err)
		}
		if got.Risk != want.Risk || (!cmp.Equal(got.Added, want.Added) && layers > 0) {
			t.Errorf("%d layers: %d came back with risk %v", layers, len(got.Added), got.Risk)
		}
	}
}

func TestPlanIsCutToFit(t *testing.T) {
	stored, err := Encode(planOf(60_000, "salt"))
	if err != nil || len(stored) > maxPlan {
		t.Fatalf("%d bytes, %v", len(stored), err)
	}
	got, err := Decode(stored)
	if err != nil {
		t.Fatal(err)
	}
	last := got.Added[len(got.Added)-1].ID
	if want := fmt.Sprintf("… and %d more", 60_000-(len(got.Added)-1)); last != want || got.Risk != model.RiskHigh {
		t.Errorf("the list ends with %q, not %q", last, want)
	}
}

func TestDamagedPlan(t *testing.T) {
	for _, stored := range []string{"", "Z", "Z\xff", "Z\x05hello", "{", "nonsense"} {
		if _, err := Decode([]byte(stored)); !errors.Is(err, errPlan) {
			t.Errorf("%q: %v", stored, err)
		}
	}
}

// The columns of a file cannot make a plan too large for the log.
func TestPlansWithManyColumns(t *testing.T) {
	var names []string
	for i := range 5000 {
		names = append(names, fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, i))))
	}
	columns := &datachange.ColumnChanges{Added: names}
	plan := Plan{Risk: model.RiskHigh, Modified: []Change{{Data: &datachange.Summary{Columns: columns}}}}
	if stored, err := Encode(plan); err != nil || len(stored) > maxPlan || len(plan.Modified[0].Data.Columns.Added) != len(names) {
		t.Errorf("%d bytes, %v", len(stored), err)
	}
	columns.Added = []string{strings.Join(names, "")}
	if stored, err := Encode(plan); err == nil {
		t.Errorf("one long name gives %d bytes", len(stored))
	}
}

// Reasons never take the room of the changes themselves.
func TestStoredReasonsAreBounded(t *testing.T) {
	plan := planOf(10_000, "")
	for _, item := range plan.Added {
		plan.Reasons = append(plan.Reasons, Reason{Code: "layer-table", Risk: model.RiskHigh, Subject: item.ID, Message: "the table changes"})
	}
	stored, err := Encode(plan)
	if err != nil {
		t.Fatal(err)
	}
	got, err := Decode(stored)
	if err != nil || len(got.Added) != 10_000 || len(got.Reasons) != 100 || got.OmittedReasons != 9900 {
		t.Errorf("%d layers, %d reasons, %d omitted, %v", len(got.Added), len(got.Reasons), got.OmittedReasons, err)
	}
}

func TestPlanOfAnEarlierReleaseHasReasons(t *testing.T) {
	got, err := Decode([]byte(`{"risk":"High","riskReasons":["Layer roads: the layer is removed"]}`))
	want := []Reason{{Code: "unclassified", Risk: model.RiskHigh, Subject: "roads", Message: "the layer is removed"}}
	if err != nil || !cmp.Equal(got.Reasons, want) {
		t.Errorf("%+v, %v", got.Reasons, err)
	}
}
