package compare

import (
	"testing"
)

func TestFirstPositionOfAGeometry(t *testing.T) {
	for geometry, want := range map[string]bool{
		`{"type":"LineString","coordinates":[[7.5,-47],[8,48]]}`: true, `{"type":"Point","coordinates":[7.5]}`: false, `{"type":"Point","coordinates":[]}`: false, `null`: false,
	} {
		if lon, lat, has := firstPosition([]byte(geometry)); has != want || (has && (lon != 7.5 || lat != -47)) {
			t.Errorf("%s: %g, %g, %t", geometry, lon, lat, has)
		}
	}
}
