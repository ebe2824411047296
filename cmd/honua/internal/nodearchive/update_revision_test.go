package nodearchive

import "testing"

// The digests are those of %q in Go 1.27.5, which built 0.13, and in Go 1.26.8, which built 0.12.
func TestNodeHasTheRevisionThatEitherReleaseRecorded(t *testing.T) {
	installed := Installed{Digests: map[string]string{"files/\u20c1.pem": "ab", Environment: "cd"}}
	settings := settingsRevision(installed.Node, nil)
	for files, want := range map[string]bool{
		"-730f5d00298b8af734cf5390": true,
		"-710feedb2450933e0c4ba063": true,
		"-000000000000000000000000": false,
	} {
		if got := installed.Has(settings + files); got != want {
			t.Errorf("%s: got %t", files, got)
		}
	}
}
