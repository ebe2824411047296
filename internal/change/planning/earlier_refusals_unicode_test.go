package planning

import (
	"testing"
)

// I39. The digests are those of the layer's definition in testdata/digests-unicode*.golden.
func TestRollbackThatEitherReleaseRecordedIsCarried(t *testing.T) {
	served := Version{Model: fullModel()}
	head := Version{Model: fullModel()}
	head.Model.Services[0].Layers[0].Title = "riyal \u20c1"
	for release, digest := range map[string]uint64{"0.12": 14989752996352852786, "0.13": 15027009674207123192} {
		if layer := changedDigests(served, head)[digest]; layer != "id" {
			t.Errorf("the digest that %s stored belongs to the layer %q", release, layer)
		}
	}
}
