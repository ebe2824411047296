package envname

import "testing"

func TestIsProductionMatchesWholeNames(t *testing.T) {
	for name, want := range map[string]bool{"production": true, "Prod": true, "products": false, "staging": false} {
		if got := IsProduction(name); got != want {
			t.Errorf("IsProduction(%q) = %t, want %t", name, got, want)
		}
	}
}
