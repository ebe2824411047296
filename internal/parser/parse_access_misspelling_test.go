package parser

import "testing"

// Counting characters instead would refuse stored versions that have the key "accèss".
func TestMisspellingsAreMeasuredInBytes(t *testing.T) {
	for name, want := range map[string]bool{"acess": true, "acecss": true, "accessx": true, "accèss": false, "accessory": false} {
		if got := isMisspelling(name, "access"); got != want {
			t.Errorf("isMisspelling(%q) = %t, want %t", name, got, want)
		}
	}
}
