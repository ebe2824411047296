package defects

import (
	"slices"
	"testing"
)

func TestDefectsAreWhole(t *testing.T) {
	var names []string
	for _, d := range All() {
		if slices.Contains(names, d.Name) || len(d.Edits) == 0 || len(d.Breaks) == 0 || len(d.Faults) == 0 != d.Losses {
			t.Errorf("%+v", d)
		}
		names = append(names, d.Name)
	}
}

// The product's code changes over time. Each edit still finds its text.
func TestDefectsFitTheProduct(t *testing.T) {
	for _, d := range All() {
		if _, err := d.overlay(t.Context(), t.TempDir()); err != nil {
			t.Error(err)
		}
	}
}

func TestAnUnknownDefectIsRefused(t *testing.T) {
	if err := Build(t.Context(), t.TempDir()+"/honua", "no such defect"); err == nil {
		t.Error("built")
	}
}
