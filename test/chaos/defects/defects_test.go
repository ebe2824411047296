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

// allTogether returns a defect with the edits of all others. Two defects may share an edit.
func allTogether() Defect {
	together := Defect{Name: "all of them"}
	for _, d := range All() {
		for _, edit := range d.Edits {
			if !slices.Contains(together.Edits, edit) {
				together.Edits = append(together.Edits, edit)
			}
		}
	}
	return together
}

// The product's code changes over time. Each edit still finds its text.
func TestDefectsFitTheProduct(t *testing.T) {
	for _, d := range append(All(), allTogether()) {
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
