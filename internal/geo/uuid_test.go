package geo

import "testing"

func TestIsUUID(t *testing.T) {
	for text, want := range map[string]bool{
		"017f22e2-79b0-7cc3-98c4-dc0c0c07398f":   true,
		"017F22E2-79B0-7CC3-98C4-DC0C0C07398F":   true,
		"00000000-0000-0000-0000-000000000000":   true,
		"{017f22e2-79b0-7cc3-98c4-dc0c0c07398f}": false,
		"":                                       false,
		"017f22e279b07cc398c4dc0c0c07398f":       false,
		"017f22e2-79b0-7cc3-98c4-dc0c0c07398g":   false,
		"017f22e2-79b0-7cc3-98c4-dc0c0c07398f00": false,
	} {
		if got := IsUUID(text); got != want {
			t.Errorf("IsUUID(%q) = %t", text, got)
		}
	}
}
