package geo

import (
	"testing"
)

func TestNumbersThatMayBeDegrees(t *testing.T) {
	for box, want := range map[BBox]bool{
		{MinX: -360, MinY: -90, MaxX: 360, MaxY: 90}: true, {MinX: -361}: false, {MaxX: 361}: false, {MinY: -91}: false, {MaxY: 91}: false,
	} {
		if box.MayBeDegrees() != want {
			t.Errorf("%+v may be degrees: %t", box, !want)
		}
	}
}
